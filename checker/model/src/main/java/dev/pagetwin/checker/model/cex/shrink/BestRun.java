package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.op.Op;
import java.util.List;

/**
 * Holds the simplest failing run that the {@link Minimiser} has found so far while shrinking.
 *
 * <p>The minimiser edits the steps of this run, and {@link #offer offers} the result as a <em>candidate</em>. The
 * candidate becomes the best run if it has the same failure and a smaller {@link RunComplexity}, for example fewer
 * steps.
 *
 * <p>Once the run is nearly minimal, the minimiser also polishes its system calls, each of which can take several
 * steps. It replaces calls that few programs make (see {@link RareCalls}), and separates calls that overlap.
 */
final class BestRun {
    /** A run with at most this many steps is short enough for the edits that take quadratic time. */
    private static final int MAX_SHORT_LENGTH = 40;

    /** Runs the candidates within the budget. Skips those that have been tried in vain before. */
    private final CandidateRunner runner;

    /** Rates how simple steps are, for the {@link RunComplexity}. */
    private final SimplicityRanking simplicity;

    /** Set by {@link #avoidOverlappingCalls}. */
    private boolean countsOverlappingCalls;

    /** Set by {@link #avoidRareCalls}. */
    private boolean avoidsRareCalls;

    /** The best run so far. */
    private Run run;

    /** The complexity of {@link #run}. */
    private RunComplexity complexity;

    /** Starts with {@code ops} as the best run. They must have the wanted failure. */
    BestRun(
            List<Op> ops,
            Trial trial,
            FailureIdentity wantedFailure,
            SimplicityRanking simplicity,
            ShrinkBudget budget) {
        this.runner = new CandidateRunner(trial, wantedFailure, budget);
        this.simplicity = simplicity;
        this.run = runner.runOriginal(ops);
        this.complexity = RunComplexity.of(run.ops(), simplicity, countsOverlappingCalls);
        // The first improvement: drop the steps that have no effect.
        adopt(runner.dropRejectedSteps(run));
    }

    /**
     * Makes the candidate the best run if it has the same failure and a smaller complexity. Returns whether it did.
     * Steps that the edit has made impossible, so that the specification rejects them, are dropped first.
     */
    boolean offer(List<Op> candidate) {
        if (candidate.isEmpty() || candidate.equals(ops())) {
            return false;
        }
        Run failing = runner.runIfSameFailure(candidate);
        if (failing == null) {
            return false;
        }
        Run cleaned = runner.dropRejectedSteps(failing);
        if (!isBetter(cleaned.ops())) {
            runner.skipFromNowOn(candidate);
            return false;
        }
        adopt(cleaned);
        return true;
    }

    private boolean isBetter(List<Op> steps) {
        boolean isSimpler = complexityOf(steps).compareTo(complexity) < 0;
        boolean hasMoreRareCalls = avoidsRareCalls && RareCalls.countRare(steps) > RareCalls.countRare(ops());
        return isSimpler && !hasMoreRareCalls;
    }

    private void adopt(Run better) {
        run = better;
        complexity = complexityOf(better.ops());
    }

    private RunComplexity complexityOf(List<Op> steps) {
        return RunComplexity.of(steps, simplicity, countsOverlappingCalls);
    }

    /** Offers the best run with another step at this index. */
    boolean offerWithStepReplaced(int index, Op step) {
        return offer(StepEdits.with(ops(), index, step));
    }

    // ---- rare calls

    /** From now on, {@link #offer} accepts no candidate that has more {@link RareCalls} than the best run. */
    void avoidRareCalls() {
        avoidsRareCalls = true;
        // The caller goes on to offerWithFewerRareCalls(). A candidate that was too long for offer() may do there.
        runner.stopSkipping();
    }

    /**
     * Makes the candidate the best run if it has the same failure, fewer {@link RareCalls}, and no more calls in all.
     * Returns whether it did. Unlike {@link #offer}, this can make the run longer, up to {@code maxSteps}, because the
     * call that replaces a rare call may take more steps.
     */
    boolean offerWithFewerRareCalls(List<Op> candidate, int maxSteps) {
        Run failing = runner.runIfSameFailure(candidate);
        if (failing == null) {
            return false;
        }
        Run cleaned = runner.dropRejectedSteps(failing);
        List<Op> steps = cleaned.ops();
        boolean isAcceptable = steps.size() <= maxSteps
                && RareCalls.countRare(steps) < RareCalls.countRare(ops())
                && countCalls(steps) <= countCalls(ops());
        if (!isAcceptable) {
            return false;
        }
        adopt(cleaned);
        // The best run may have grown, so a candidate that was too long before may now be better.
        runner.stopSkipping();
        return true;
    }

    private long countCalls(List<Op> steps) {
        return simplicity.groupIntoCalls(steps).count();
    }

    // ---- overlapping calls

    /**
     * From now on, overlapping calls count in the complexity. Two calls overlap if one starts before the other has
     * ended. If two runs are otherwise equally simple, the run with fewer overlapping calls wins.
     */
    void avoidOverlappingCalls() {
        countsOverlappingCalls = true;
        complexity = complexityOf(ops());
        runner.stopSkipping();
    }

    /** Whether any calls overlap. Always false before {@link #avoidOverlappingCalls}. */
    boolean hasOverlappingCalls() {
        return complexity.overlaps() > 0;
    }

    // ---- queries

    List<Op> ops() {
        return run.ops();
    }

    Op step(int index) {
        return run.ops().get(index);
    }

    int size() {
        return run.ops().size();
    }

    /** Whether the best run is short enough for the edits that take quadratic time. */
    boolean isShort() {
        return size() <= MAX_SHORT_LENGTH;
    }

    Run run() {
        return run;
    }

    /** How many lists of steps have been run. */
    long trials() {
        return runner.trials();
    }

    /** Whether the budget has run out; nothing is accepted any more. */
    boolean isOutOfBudget() {
        return runner.isOutOfBudget();
    }
}
