package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import java.util.List;

/**
 * Shrinks a failing run to one that is easier to read and has the same failure. Each {@link Pass} proposes edited runs,
 * and {@link ShortestRun} keeps those that still fail and have a smaller {@link Measure}.
 *
 * <ol>
 *   <li>Run the cheap passes until none makes progress.
 *   <li>Try the expensive passes, and then {@link CommonCalls}. After any progress, go back to step 1.
 *   <li>Reorder steps so that calls interleave as little as the failure allows.
 * </ol>
 *
 * <p>The result is deterministic. Shrinking it again changes nothing, unless the budget ran out.
 */
public final class Minimiser {
    private Minimiser() {}

    /**
     * Shrinks while preserving the given failure.
     *
     * @throws IllegalArgumentException if the operations do not produce that failure
     */
    public static MinimisedRun minimise(
            Bounds bounds, List<Op> ops, FailureIdentity keep, Trial trial, ShrinkBudget budget) {
        return minimise(bounds, ops, keep, trial, budget, Integer.MAX_VALUE);
    }

    /**
     * Shrinks likewise, but takes munmap or exit for a rarer call only if the run then has at most {@code maxSteps}.
     */
    public static MinimisedRun minimise(
            Bounds bounds, List<Op> ops, FailureIdentity keep, Trial trial, ShrinkBudget budget, int maxSteps) {
        Simplicity simplicity = new Simplicity(bounds);
        ShortestRun best = new ShortestRun(ops, trial, keep, simplicity, budget);
        Values values = new Values(simplicity);
        Reorder reorder = new Reorder(simplicity);
        InsertedSteps inserted = new InsertedSteps(bounds, simplicity);
        List<Pass> cheap = List.of(
                Drop::chunks,
                Values::races,
                Rename::byFirstUse,
                Rename::pairs,
                values::singleArguments,
                values::everywhere,
                reorder::run);
        List<Pass> expensive = List.of(
                Drop::ranges,
                Drop::smallGroups,
                values::argumentPairs,
                Reorder::anywhere,
                Rename::inRanges,
                inserted::run,
                new CombinedEdits(values)::run);
        CommonCalls common = new CommonCalls(bounds, simplicity);
        boolean madeProgress = true;
        while (madeProgress && !best.exhausted()) {
            madeProgress =
                    runEach(cheap, best) || runUntilProgress(expensive, best) || common.replaceOne(best, maxSteps);
        }
        // This comes last, because the way to a shorter run often leads through one of the same length that has a race.
        List<Pass> untangling = List.of(reorder::wholeCalls, Reorder::anywhere, Rename::byFirstUse);
        if (best.isShort()) {
            best.avoidRaces();
        }
        boolean keepsUntangling = best.hasRace();
        while (keepsUntangling && !best.exhausted()) {
            keepsUntangling = runEach(untangling, best) || (best.hasRace() && inserted.run(best));
        }
        return new MinimisedRun(best.ops(), best.run(), best.trials(), ops.size(), best.exhausted());
    }

    /** Runs all passes; returns whether any made progress. */
    private static boolean runEach(List<Pass> passes, ShortestRun best) {
        boolean accepted = false;
        for (Pass pass : passes) {
            accepted |= !best.exhausted() && pass.run(best);
        }
        return accepted;
    }

    /** Runs passes until one makes progress. */
    private static boolean runUntilProgress(List<Pass> passes, ShortestRun best) {
        return passes.stream().anyMatch(pass -> !best.exhausted() && pass.run(best));
    }
}
