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
import dev.pagetwin.spec.preset.Preset;
import java.util.List;
import java.util.Set;

/**
 * Shrinks a counterexample that was read from a file, for the command {@code shrink}. The command first calls
 * {@link #shrink}, or searches exhaustively. If the steps have changed, it then calls {@link #withRecomputedHarm},
 * because the file's <em>harm</em> (the effect that user space sees, such as lost tags) belongs to the old steps. A
 * counterexample's {@link Impact} holds the harm, and any further steps that lead from the failure to the harm.
 */
public final class CexFileShrinker {
    private CexFileShrinker() {}

    /** Shrinks a counterexample until done or cancelled. Returns the same object if nothing changes. */
    public static Counterexample shrink(Counterexample cex, Design design, Stop stop) {
        // The identity describes the failure that the shrunk steps must still have. Take it from a replay, and not from
        // the file. An older pagetwin may have written the file, and missed some of the properties that the steps
        // break.
        Run replay = Run.of(cex.bounds(), design, cex.compare(), cex.ops());
        FailureIdentity identity =
                FailureIdentity.of(CounterexampleDrafts.requireRepeatedFailure(replay.divergence(), design));
        MinimisedRun minimised =
                CounterexampleDrafts.minimise(cex.bounds(), design, cex.compare(), cex.ops(), identity, stop);
        if (minimised.ops().equals(cex.ops())) {
            return cex;
        }
        // A counterexample records its length before shrinking. If it was shrunk before, keep that first length.
        Integer recordedLength = cex.minimal().from();
        int originalLength = recordedLength == null ? minimised.originalSteps() : recordedLength;
        return cex.withRun(minimised.run(), CounterexampleDrafts.lengthClaim(minimised, originalLength));
    }

    /**
     * Finds the harm of a counterexample whose steps have changed. First tries the further steps that led to the harm
     * before the change.
     *
     * @param before the counterexample as it was before the change
     */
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
        // The old steps no longer lead to any harm, so search for new steps. The search needs a preset (a machine with
        // a set of operations). The empty set disables no operation.
        Preset withAllOperations = new Preset(
                changed.preset(), "counterexample bounds", changed.bounds(), Preset.OPTIONAL_PATHS, Set.of());
        return HarmSearch.withHarm(
                changed,
                design,
                withAllOperations,
                Limit.ofSteps(CounterexampleDrafts.USUAL_STEPS_FOR_HARM).withStopSignal(stop));
    }
}
