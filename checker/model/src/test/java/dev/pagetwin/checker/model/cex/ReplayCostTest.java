package dev.pagetwin.checker.model.cex;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.cex.Counterexample.Step;
import dev.pagetwin.checker.model.cex.shrink.ShrinkBudget;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Boundary tests of the resource limits for counterexample files. */
class ReplayCostTest {
    private static final Bounds TINY = bounds(1, 1, 1);

    private static Bounds bounds(int mms, int vas, int granules) {
        return new Bounds(mms, vas, 1, 1, granules, 1, 1, Profile.DEFAULT);
    }

    private static Counterexample cex(Bounds bounds, int steps) throws CexException {
        Counterexample sample = Counterexamples.parse("sample", Samples.TEXT);
        List<Step> repeated = Collections.nCopies(steps, sample.steps().get(0));
        return new Counterexample(
                sample.id(),
                sample.title(),
                sample.design(),
                sample.bug(),
                sample.preset(),
                bounds,
                sample.compare(),
                new Minimal(steps, null, Minimal.Claim.UNFINISHED),
                sample.source(),
                sample.description(),
                repeated,
                new Divergence(FailureClass.DIVERGENCE, steps, List.of(), List.of()),
                null,
                sample.why());
    }

    @Test
    void acceptsExactlyTheMaximumNumberOfSteps() throws CexException {
        assertThat(ReplayCost.costOfStep(TINY)).isEqualTo(20_282);
        assertThat(ReplayCost.errorIfTooLongToRun(cex(TINY, CexLimits.MAX_STEPS)))
                .isNull();
    }

    @Test
    void boundsTheCostOfATraceOfAllStates() throws CexException {
        Bounds wide = bounds(25, 1_000, 1);
        assertThat(ReplayCost.stateElements(wide)).isEqualTo(25_004);
        assertThat(ReplayCost.errorIfTooLargeToExport(cex(wide, 158))).isNull();
        assertThat(ReplayCost.errorIfTooLargeToExport(cex(wide, 159)))
                .isEqualTo("found 159 steps, expected at most 158 in a trace of a machine of this size");
    }

    @Test
    void theLargestMachineIsCountedWithoutOverflow() throws CexException {
        Bounds largest = new Bounds(26, Va.MAX, Pfn.MAX, SlotId.MAX, 4096, 16, 16, Profile.DEFAULT).withOffsets(1024);
        Counterexample cex = cex(largest, CexLimits.MAX_STEPS);
        assertThat(ReplayCost.errorIfTooLongToRun(cex))
                .isEqualTo("found 50000 steps, expected at most 59 on a machine of this size");
        assertThat(ReplayCost.costOfReplay(cex)).isEqualTo(1_262_728_694_068_800_000L);
        assertThat(ReplayCost.errorIfTooLargeToExport(cex)).isNotNull();
        assertThat(ReplayCost.errorIfTooManyOperations(cex)).isNotNull();
        assertThat(ReplayCost.shrinkBudget(largest, CexLimits.MAX_STEPS)).isEqualTo(new ShrinkBudget(1));
    }

    @Test
    void anOrdinaryRunGetsTheFullShrinkBudget() {
        assertThat(ReplayCost.shrinkBudget(TINY, 493)).isEqualTo(ShrinkBudget.DEFAULT);
        assertThat(ReplayCost.shrinkBudget(TINY, 494).trials()).isEqualTo(99_807);
    }
}
