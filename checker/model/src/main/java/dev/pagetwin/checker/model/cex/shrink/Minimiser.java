package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import java.util.List;

/**
 * Shrinks a failing run to one that is easier to read and has the same failure. The result is deterministic, and
 * shrinking it again changes nothing, unless the budget ran out.
 */
public final class Minimiser {
    private Minimiser() {}

    /** @throws IllegalArgumentException if the operations do not produce that failure */
    public static MinimisedRun minimise(
            Bounds bounds, List<Op> ops, FailureIdentity wantedFailure, Trial trial, ShrinkBudget budget) {
        return minimise(bounds, ops, wantedFailure, trial, budget, /* maxSteps= */ Integer.MAX_VALUE);
    }

    /** @param maxSteps the length to which the run may grow when a rare system call is replaced by munmap or exit */
    public static MinimisedRun minimise(
            Bounds bounds,
            List<Op> ops,
            FailureIdentity wantedFailure,
            Trial trial,
            ShrinkBudget budget,
            int maxSteps) {
        SimplicityRanking simplicity = new SimplicityRanking(bounds);
        BestRun best = new BestRun(ops, trial, wantedFailure, simplicity, budget);
        ArgumentPasses arguments = new ArgumentPasses(simplicity);
        ReorderingPasses reordering = new ReorderingPasses(simplicity);
        InsertionPass insertion = new InsertionPass(bounds, simplicity);
        List<ShrinkPass> cheap = List.of(
                RemovalPasses::removeChunks,
                ArgumentPasses::simplifyRaces,
                RenumberingPasses::renumberByFirstUse,
                RenumberingPasses::mergeOrExchangeIds,
                arguments::changeSingleArguments,
                arguments::changeValueInAllSteps,
                reordering::sortSteps);
        List<ShrinkPass> expensive = List.of(
                RemovalPasses::removeRanges,
                RemovalPasses::removePairsAndTriples,
                arguments::changeArgumentPairs,
                ReorderingPasses::moveSingleSteps,
                RenumberingPasses::mergeOrExchangeIdsInRanges,
                insertion::run,
                arguments::combineEdits);
        RareCalls rareCalls = new RareCalls(bounds, simplicity);
        boolean madeProgress = true;
        while (madeProgress && !best.isOutOfBudget()) {
            madeProgress =
                    runEach(cheap, best) || runUntilProgress(expensive, best) || rareCalls.replaceOne(best, maxSteps);
        }
        // This comes last, because the edits above often need overlapping calls on their way to a shorter run.
        separateOverlappingCalls(best, reordering, insertion);
        return new MinimisedRun(best.ops(), best.run(), best.trials(), ops.size(), best.isOutOfBudget());
    }

    private static void separateOverlappingCalls(BestRun best, ReorderingPasses reordering, InsertionPass insertion) {
        if (!best.isShort()) {
            // The passes below are too slow for a long run.
            return;
        }
        best.avoidOverlappingCalls();
        if (!best.hasOverlappingCalls()) {
            return;
        }
        List<ShrinkPass> passes = List.of(
                reordering::moveWholeCalls, ReorderingPasses::moveSingleSteps, RenumberingPasses::renumberByFirstUse);
        boolean madeProgress = true;
        while (madeProgress && !best.isOutOfBudget()) {
            madeProgress = runEach(passes, best) || (best.hasOverlappingCalls() && insertion.run(best));
        }
    }

    private static boolean runEach(List<ShrinkPass> passes, BestRun best) {
        boolean accepted = false;
        for (ShrinkPass pass : passes) {
            accepted |= !best.isOutOfBudget() && pass.run(best);
        }
        return accepted;
    }

    private static boolean runUntilProgress(List<ShrinkPass> passes, BestRun best) {
        return passes.stream().anyMatch(pass -> !best.isOutOfBudget() && pass.run(best));
    }

    /** A way to edit a failing run. Its candidates depend only on the best run so far. */
    @FunctionalInterface
    private interface ShrinkPass {
        /** Returns whether any candidate was accepted. */
        boolean run(BestRun best);
    }
}
