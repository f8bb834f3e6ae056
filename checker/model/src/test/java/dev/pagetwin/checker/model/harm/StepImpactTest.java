package dev.pagetwin.checker.model.harm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Ptrace;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.junit.jupiter.api.Test;

/** The harm of a {@code ptrace.poke} that succeeds, although the specification rejects it. */
class StepImpactTest {
    private static final Op POKE_OF_A = new Ptrace.Poke(MmId.of(0), Va.of(0), /* granule= */ 0, /* tag= */ 1);

    @Test
    void theTraceeIsMeantToReadThePokedTag() throws CexException {
        assertThat(harmOfPokeAfter("mmap mte=yes; fault write=no")).isNull();
    }

    @Test
    void aProcessThatSharesThePageIsNotMeantToReadThePokedTag() throws CexException {
        Harm harm = harmOfPokeAfter("mmap mte=yes; fault; fork child=B; finish");

        assertThat(Objects.requireNonNull(harm).words()).isEqualTo("B reads wrong tags at v0");
    }

    /** Runs the steps and then the poke, on a design that lets a tracer write to a read-only page. */
    private static @Nullable Harm harmOfPokeAfter(String steps) throws CexException {
        SeededBug bug = Objects.requireNonNull(SeededBugs.named("poke-writes-read-only-page"));
        LiveRun setup = CompiledDesigns.take(bug.design(), Compare.STATE, steps);
        List<Op> ops = new ArrayList<>(setup.recorded().ops());
        ops.add(POKE_OF_A);
        RunPastDivergence run =
                RunPastDivergence.replayUntilHarm(setup.machine().bounds(), bug.design(), Compare.STATE, ops);
        return Objects.requireNonNull(run, "the run is inconclusive").harm();
    }
}
