package dev.pagetwin.checker.model.cex;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The values of {@code tagalloc} in files. */
class FailNthTest {
    private static final String STEP = "reclaim.writeback      page=p0 tagalloc=fails ";

    private static Counterexample withStep(String step) throws CexException {
        assertThat(Samples.TEXT).contains(STEP);
        return Counterexamples.parse("a.cex", Samples.TEXT.replace(STEP, step + " "));
    }

    @ParameterizedTest
    @CsvSource({
        "reclaim.writeback page=p0 tagalloc=fails-at-1, 1, false",
        "reclaim.writeback page=p0 tagalloc=fails-from-1, 1, true",
        "reclaim.writeback page=p0 tagalloc=fails-from-999, 999, true",
        "large.writeback-fails page=p0 at=3, 4, true"
    })
    void aStepIsReadAndWrittenAgain(String step, int nth, boolean lasting) throws CexException {
        Counterexample cex = withStep(step);
        assertThat(cex.ops()).contains(new Reclaim.Writeback(Pfn.of(0), new Op.Alloc(nth, lasting)));
        assertThat(Counterexamples.parse("b.cex", Counterexamples.print(cex)).ops())
                .isEqualTo(cex.ops());
    }

    @Test
    void anOldStepCountsOnlyThePagesThatHaveTags() {
        MmId mm = MmId.of(0);
        List<Op> lastPageTagged = List.of(
                new Mmap(mm, Va.of(0), 2, Prot.RW, /* mte= */ false),
                new Large.Fault(mm, Va.of(0), 1, Pfn.of(0)),
                new Mprotect(mm, Va.of(1), 1, Prot.RW, /* mte= */ true),
                new Mprotect.ClearTags(mm),
                new Mprotect.ChangePte(mm));
        Bounds bounds = new Bounds(1, 2, 2, 2, 1, 2, 1, Profile.DEFAULT).withOrder(1);
        assertThat(OldSteps.withAllocationNumberCorrected(
                        new Reclaim.Writeback(Pfn.of(0), Op.Alloc.failsFrom(2)), bounds, lastPageTagged))
                .isEqualTo(new Reclaim.Writeback(Pfn.of(0), Op.Alloc.FAILS));
    }

    @ParameterizedTest
    @ValueSource(strings = {"fails-at-0", "fails-at-1000", "fails-from-", "fails-2"})
    void anyOtherNumberIsRefused(String value) {
        assertThatThrownBy(() -> withStep("reclaim.writeback page=p0 tagalloc=" + value))
                .isInstanceOf(CexException.class)
                .hasMessageContaining("expected ok, fails, fails-at-N or fails-from-N");
    }
}
