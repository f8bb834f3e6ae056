package dev.pagetwin.checker.model.twin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.state.PteAbstraction;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.preset.Presets;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** PTEs that wait for tag storage are not folded into a contpte block until the wait ends. */
class WaitingBlockTest {
    private static final Bounds BOUNDS =
            Objects.requireNonNull(Presets.named("tag-storage+contpte")).bounds();

    private final Kernel kernel = Designs.reference().boot(BOUNDS);

    private void foldedAndAskedForTags() {
        ok(kernel.mmap.mmap(0, 0, 2, Prot.RW, false));
        ok(kernel.large.fault(0, 0, 1, 0));
        assertThat(folded()).as("before").isTrue();
        ok(kernel.mprotect.mprotect(0, 0, 2, Prot.RW, true));
        ok(kernel.batch.protect(0));
    }

    private static void ok(long outcome) {
        assertThat(outcome).isEqualTo(ResultCode.OK);
    }

    private boolean folded() {
        var first = PteAbstraction.translation(BOUNDS, kernel.view().rawPte(0, 0));
        var second = PteAbstraction.translation(BOUNDS, kernel.view().rawPte(0, 1));
        return first != null && second != null && first.contiguous() && second.contiguous();
    }

    @Test
    void allPtesOfABatchWaitIfItsFolioHasNoStorage() {
        foldedAndAskedForTags();
        assertThat(PteCodec.isWaiting(kernel.view().pte(0, 0))).isTrue();
        assertThat(PteCodec.isWaiting(kernel.view().pte(0, 1))).isTrue();
        assertThat(kernel.view().rawPte(0, 0) & 1L << 52).as("CONT").isZero();
    }

    @Test
    void eachFaultMapsOnePteAndTheLastFoldsTheBlock() {
        foldedAndAskedForTags();
        ok(kernel.storage.reserve(0, 0));
        ok(kernel.storage.claim(0));
        ok(kernel.storage.map(0, 0));
        assertThat(folded()).as("with one entry waiting").isFalse();
        assertThat(PteCodec.isWaiting(kernel.view().pte(0, 1))).isTrue();
        ok(kernel.storage.map(0, 1));
        assertThat(folded()).as("with none waiting").isTrue();
    }

    @Test
    void theBlockStaysUnfoldedIfItsLastPteIsMappedFirst() {
        foldedAndAskedForTags();
        ok(kernel.storage.reserve(0, 1));
        ok(kernel.storage.claim(0));
        ok(kernel.storage.map(0, 1));
        ok(kernel.storage.map(0, 0));
        assertThat(folded()).as("only the last entry of a block folds it").isFalse();
    }
}
