package dev.pagetwin.checker.model.explain;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexample.Impact;
import dev.pagetwin.checker.model.cex.shrink.FailureIdentity;
import dev.pagetwin.checker.model.cex.shrink.MinimisedRun;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.op.Op;
import java.util.List;

/**
 * Shrinks a counterexample for the command {@code shrink}. If the steps change, call {@link #withRecomputedHarm},
 * because the file's harm belongs to the old steps.
 */
public final class CexFileShrinker {
    private CexFileShrinker() {}

    /** Returns the same object if nothing changes. */
    public static Counterexample shrink(Counterexample cex, Design design, Stop stop) {
        // Take the failure from a replay: an older pagetwin may have missed some broken properties in the file.
        Run replay = Run.of(cex.bounds(), design, cex.compare(), cex.ops());
        FailureIdentity identity =
                FailureIdentity.of(CounterexampleDrafts.requireRepeatedFailure(replay.divergence(), design));
        MinimisedRun minimised =
                CounterexampleDrafts.minimise(cex.bounds(), design, cex.compare(), cex.ops(), identity, stop);
        if (minimised.ops().equals(cex.ops())) {
            return cex;
        }
        // If the counterexample was shrunk before, keep its first length.
        Integer recordedLength = cex.minimal().from();
        int originalLength = recordedLength == null ? minimised.originalSteps() : recordedLength;
        return cex.withRun(minimised.run(), CounterexampleDrafts.lengthClaim(minimised, originalLength));
    }

    /** First tries the further steps that led to the harm before the change. */
    public static Counterexample withRecomputedHarm(
            Counterexample changed, Counterexample before, Design design, Stop stop) {
        Impact oldImpact = before.impact();
        List<Op> oldStepsToHarm = oldImpact == null
                ? List.of()
                : oldImpact.steps().stream().map(Counterexample.Step::op).toList();
        Impact impact = Impact.afterFurtherSteps(changed, design, oldStepsToHarm);
        if (impact != null) {
            return changed.withImpact(impact);
        }
        // The old steps no longer lead to any harm, so search for new steps.
        return HarmSearch.withHarm(
                changed,
                design,
                CounterexampleDrafts.presetWithAllOperations(changed),
                Limit.ofSteps(CounterexampleDrafts.USUAL_STEPS_FOR_HARM).withStopSignal(stop));
    }
}
