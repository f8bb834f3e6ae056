package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.op.Op;
import java.util.List;

/**
 * The simplest failing run so far. A candidate replaces it if it has the same failure and a smaller
 * {@link RunComplexity}.
 */
final class BestRun {
    /** Short enough for the edits that take quadratic time. */
    private static final int MAX_SHORT_LENGTH = 40;

    private final CandidateRunner runner;

    private final SimplicityRanking simplicity;

    private boolean countsOverlappingCalls;

    private boolean avoidsRareCalls;

    private Run run;

    private RunComplexity complexity;

    /** {@code ops} must have the wanted failure. */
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
        adopt(runner.dropRejectedSteps(run));
    }

    /** Returns whether the candidate was adopted. Steps that the specification now rejects are dropped first. */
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
     * Adopts a candidate with the same failure, fewer {@link RareCalls} and no more calls. It may grow to
     * {@code maxSteps}, because the replacing call may take more steps.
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

    /** From now on, of two runs that are otherwise equally simple, the one with fewer overlapping calls wins. */
    void avoidOverlappingCalls() {
        countsOverlappingCalls = true;
        complexity = complexityOf(ops());
        runner.stopSkipping();
    }

    /** Always false before {@link #avoidOverlappingCalls}. */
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

    boolean isShort() {
        return size() <= MAX_SHORT_LENGTH;
    }

    Run run() {
        return run;
    }

    long trials() {
        return runner.trials();
    }

    boolean isOutOfBudget() {
        return runner.isOutOfBudget();
    }
}
