package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Holds the simplest failing run that the {@link Minimiser} has found so far while shrinking.
 *
 * <p>The minimiser edits the steps of this run, and {@link #offer offers} the result as a <em>candidate</em>. This
 * class runs the candidate, and accepts it if it has the same failure and a smaller {@link RunComplexity} (it is
 * shorter or simpler). Each run of a candidate is one <em>trial</em>, and counts against the budget.
 *
 * <p>An edit can make later steps impossible. The specification <em>rejects</em> such a step, which then has no effect.
 * Rejected steps are dropped from each candidate.
 */
final class BestRun {
    /** A run with at most this many steps is short enough for the edits that take quadratic time. */
    private static final int MAX_SHORT_LENGTH = 40;

    /** Longer candidates are not remembered, so that long runs do not fill the memory. */
    private static final int MAX_REMEMBERED_LENGTH = 64;

    /** Runs a list of steps on the specification and the implementation. */
    private final Trial trial;

    private final FailureIdentity wantedFailure;
    /** Rates how simple steps are, for the {@link RunComplexity}. */
    private final SimplicityRanking simplicity;

    private final ShrinkBudget budget;

    /** Candidates that were not accepted, so that they are not run again. */
    private final Set<List<Op>> refused = new HashSet<>();

    private long trials;
    private boolean isOutOfBudget;

    /** Set by {@link #avoidOverlappingCalls}. */
    private boolean countsOverlappingCalls;

    /** Set by {@link #avoidRareCalls}. */
    private boolean avoidsRareCalls;

    /** The best run so far. */
    private Run run;

    /** The complexity of {@link #run}. */
    private RunComplexity complexity;

    /**
     * Starts with {@code ops} as the best run. Running them is the first trial, and they must have the wanted failure.
     */
    BestRun(
            List<Op> ops,
            Trial trial,
            FailureIdentity wantedFailure,
            SimplicityRanking simplicity,
            ShrinkBudget budget) {
        this.trial = trial;
        this.wantedFailure = wantedFailure;
        this.simplicity = simplicity;
        this.budget = budget;
        this.trials = 1;
        this.run = trial.run(ops);
        if (!hasWantedFailure(wantedFailure, run)) {
            throw new NoFailureToShrink("the operations do not fail as they should: " + run.divergence());
        }
        this.complexity = RunComplexity.of(run.ops(), simplicity, countsOverlappingCalls);
        dropRejectedStepsOfBestRun();
    }

    /**
     * From now on, overlapping calls count in the complexity. Two calls overlap if one starts before the other has
     * ended. If two runs are otherwise equally simple, the run with fewer overlapping calls wins.
     */
    void avoidOverlappingCalls() {
        countsOverlappingCalls = true;
        complexity = RunComplexity.of(run.ops(), simplicity, countsOverlappingCalls);
        refused.clear();
    }

    /**
     * From now on, a candidate is refused if it has more <em>rare calls</em> than the best run. These are system calls
     * that few programs make. A reader would wrongly blame such a call for the bug: see {@link CommonCalls}.
     */
    void avoidRareCalls() {
        avoidsRareCalls = true;
        // offerWithFewerRareCalls() may accept a candidate that offer() has refused as too long.
        refused.clear();
    }

    /** Whether any calls overlap. Always false before {@link #avoidOverlappingCalls}. */
    boolean hasOverlappingCalls() {
        return complexity.overlaps() > 0;
    }

    private static boolean hasWantedFailure(FailureIdentity wanted, Run run) {
        return wanted.matches(run.divergence());
    }

    private void dropRejectedStepsOfBestRun() {
        Run cleanedRun = dropRejectedSteps(run);
        if (cleanedRun != run) {
            run = cleanedRun;
            complexity = RunComplexity.of(run.ops(), simplicity, countsOverlappingCalls);
        }
    }

    List<Op> ops() {
        return run.ops();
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

    long trials() {
        return trials;
    }

    /** Whether the budget has run out; nothing is accepted any more. */
    boolean isOutOfBudget() {
        return isOutOfBudget;
    }

    /**
     * Makes the candidate, without its rejected steps, the best run if it has the same failure and a smaller
     * complexity. Returns whether it did.
     */
    boolean offer(List<Op> candidate) {
        if (candidate.isEmpty() || candidate.equals(ops()) || refused.contains(candidate)) {
            return false;
        }
        Run found = runIfSameFailure(candidate);
        if (found == null) {
            return false;
        }
        Run cleanedRun = dropRejectedSteps(found);
        RunComplexity candidateComplexity = RunComplexity.of(cleanedRun.ops(), simplicity, countsOverlappingCalls);
        boolean hasMoreRareCalls =
                avoidsRareCalls && CommonCalls.countRare(cleanedRun.ops()) > CommonCalls.countRare(ops());
        boolean isSmaller = candidateComplexity.compareTo(complexity) < 0;
        if (!isSmaller || hasMoreRareCalls) {
            rememberAsRefused(candidate);
            return false;
        }
        run = cleanedRun;
        complexity = candidateComplexity;
        return true;
    }

    /**
     * Like {@link #offer}, but accepts a candidate for having fewer rare calls, whatever its complexity. The candidate
     * may have more steps than the best run, up to {@code maxSteps}. It must not have more system calls; one system
     * call can take several steps.
     */
    boolean offerWithFewerRareCalls(List<Op> candidate, int maxSteps) {
        Run found = runIfSameFailure(candidate);
        if (found == null) {
            return false;
        }
        Run cleanedRun = dropRejectedSteps(found);
        List<Op> steps = cleanedRun.ops();
        if (steps.size() > maxSteps) {
            return false;
        }
        boolean hasFewerRareCalls = CommonCalls.countRare(steps) < CommonCalls.countRare(ops());
        if (!hasFewerRareCalls || countCalls(steps) > countCalls(ops())) {
            return false;
        }
        run = cleanedRun;
        complexity = RunComplexity.of(steps, simplicity, countsOverlappingCalls);
        // The best run may have grown, so a candidate that was refused as too long may now be smaller.
        refused.clear();
        return true;
    }

    private long countCalls(List<Op> steps) {
        return simplicity.groupIntoCalls(steps).count();
    }

    /** Runs the candidate; null unless it has the same failure. */
    private @Nullable Run runIfSameFailure(List<Op> candidate) {
        if (isOutOfBudget || refused.contains(candidate)) {
            return null;
        }
        if (trials == budget.trials() || budget.stop().shouldStop()) {
            isOutOfBudget = true;
            return null;
        }
        trials++;
        Run found = trial.run(candidate);
        if (hasWantedFailure(wantedFailure, found)) {
            return found;
        }
        rememberAsRefused(candidate);
        return null;
    }

    /**
     * Remembers a refused candidate. Normally the best run only gets smaller, so the candidate would be refused again.
     * A method that lets the best run grow, or changes how runs are ranked, must clear {@link #refused}.
     */
    private void rememberAsRefused(List<Op> candidate) {
        if (candidate.size() <= MAX_REMEMBERED_LENGTH) {
            refused.add(List.copyOf(candidate));
        }
    }

    /**
     * Returns the run without its rejected steps, and repeats that until no step is rejected. Stops early, with the
     * latest failing run, if the failure disappears or the budget runs out.
     */
    private Run dropRejectedSteps(Run found) {
        Run shortest = found;
        while (true) {
            List<Op> rest = withoutRejected(shortest);
            Run next = rest.size() < shortest.ops().size() ? runIfSameFailure(rest) : null;
            if (next == null) {
                return shortest;
            }
            shortest = next;
        }
    }

    /** Returns the steps of a run without the rejected steps. The last step, which fails, always stays. */
    static List<Op> withoutRejected(Run run) {
        List<Op> rest = new ArrayList<>();
        int last = run.ops().size() - 1;
        for (int i = 0; i <= last; i++) {
            if (i == last || !(run.results().get(i) instanceof Result.Rejected)) {
                rest.add(run.ops().get(i));
            }
        }
        return rest;
    }
}
