package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import java.util.List;

/**
 * Shrinks a failing run to one that is easier to read and has the same failure. Each {@link ShrinkPass} proposes edited runs,
 * and {@link BestRun} keeps those that still fail and have a smaller {@link RunComplexity}.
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
        SimplicityRanking simplicity = new SimplicityRanking(bounds);
        BestRun best = new BestRun(ops, trial, keep, simplicity, budget);
        ArgumentPasses values = new ArgumentPasses(simplicity);
        ReorderingPasses reorder = new ReorderingPasses(simplicity);
        InsertionPass inserted = new InsertionPass(bounds, simplicity);
        List<ShrinkPass> cheap = List.of(
                RemovalPasses::removeChunks,
                ArgumentPasses::simplifyRaces,
                RenumberingPasses::renumberByFirstUse,
                RenumberingPasses::mergeOrExchangeIds,
                values::changeSingleArguments,
                values::changeValueInAllSteps,
                reorder::sortSteps);
        List<ShrinkPass> expensive = List.of(
                RemovalPasses::removeRanges,
                RemovalPasses::removePairsAndTriples,
                values::changeArgumentPairs,
                ReorderingPasses::moveSingleSteps,
                RenumberingPasses::mergeOrExchangeIdsInRanges,
                inserted::run,
                new CombinedEditsPass(values)::run);
        CommonCalls common = new CommonCalls(bounds, simplicity);
        boolean madeProgress = true;
        while (madeProgress && !best.isOutOfBudget()) {
            madeProgress =
                    runEach(cheap, best) || runUntilProgress(expensive, best) || common.replaceOne(best, maxSteps);
        }
        // This comes last, because the way to a shorter run often leads through one of the same length that has a race.
        List<ShrinkPass> untangling = List.of(reorder::moveWholeCalls, ReorderingPasses::moveSingleSteps, RenumberingPasses::renumberByFirstUse);
        if (best.isShort()) {
            best.avoidOverlappingCalls();
        }
        boolean keepsUntangling = best.hasOverlappingCalls();
        while (keepsUntangling && !best.isOutOfBudget()) {
            keepsUntangling = runEach(untangling, best) || (best.hasOverlappingCalls() && inserted.run(best));
        }
        return new MinimisedRun(best.ops(), best.run(), best.trials(), ops.size(), best.isOutOfBudget());
    }

    /** Runs all passes; returns whether any made progress. */
    private static boolean runEach(List<ShrinkPass> passes, BestRun best) {
        boolean accepted = false;
        for (ShrinkPass pass : passes) {
            accepted |= !best.isOutOfBudget() && pass.run(best);
        }
        return accepted;
    }

    /** Runs passes until one makes progress. */
    private static boolean runUntilProgress(List<ShrinkPass> passes, BestRun best) {
        return passes.stream().anyMatch(pass -> !best.isOutOfBudget() && pass.run(best));
    }
}
