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
 * Runs lists of steps for {@link BestRun}, and tells whether they have the failure that is being shrunk. Such a list is
 * a <em>candidate</em>. The budget limits how many of them are tried.
 */
final class CandidateRunner {
    /** Longer candidates are not remembered, so that long runs do not fill the memory. */
    private static final int MAX_REMEMBERED_LENGTH = 64;

    /** Runs a list of steps on the specification and the implementation. */
    private final Trial trial;

    private final FailureIdentity wantedFailure;
    private final ShrinkBudget budget;

    /** Candidates that have been tried in vain, and are not run again. */
    private final Set<List<Op>> candidatesToSkip = new HashSet<>();

    /** How often {@link #trial} has been run. */
    private long trialCount;

    private boolean isOutOfBudget;

    CandidateRunner(Trial trial, FailureIdentity wantedFailure, ShrinkBudget budget) {
        this.trial = trial;
        this.wantedFailure = wantedFailure;
        this.budget = budget;
    }

    /** Runs the steps that are to be shrunk. They must have the wanted failure. */
    Run runOriginal(List<Op> ops) {
        trialCount++;
        Run run = trial.run(ops);
        if (!wantedFailure.matches(run.divergence())) {
            throw new NoFailureToShrink("the operations do not fail as they should: " + run.divergence());
        }
        return run;
    }

    /** Returns the candidate's run if it has the wanted failure. Otherwise, or without budget, returns null. */
    @Nullable
    Run runIfSameFailure(List<Op> candidate) {
        if (isOutOfBudget || candidatesToSkip.contains(candidate)) {
            return null;
        }
        if (trialCount == budget.trials() || budget.stop().shouldStop()) {
            isOutOfBudget = true;
            return null;
        }
        trialCount++;
        Run found = trial.run(candidate);
        if (wantedFailure.matches(found.divergence())) {
            return found;
        }
        skipFromNowOn(candidate);
        return null;
    }

    /**
     * Returns the run without its rejected steps. An edit can make later steps impossible. The specification
     * <em>rejects</em> such a step, which then has no effect. Stops early, with the latest failing run, if the failure
     * disappears or the budget runs out.
     */
    Run dropRejectedSteps(Run found) {
        Run shortest = found;
        while (true) {
            List<Op> rest = stepsNotRejected(shortest);
            Run next = rest.size() < shortest.ops().size() ? runIfSameFailure(rest) : null;
            if (next == null) {
                return shortest;
            }
            shortest = next;
        }
    }

    /** Returns the steps of a run without the rejected steps. The last step, which fails, always stays. */
    static List<Op> stepsNotRejected(Run run) {
        List<Op> rest = new ArrayList<>();
        int last = run.ops().size() - 1;
        for (int i = 0; i <= last; i++) {
            if (i == last || !(run.results().get(i) instanceof Result.Rejected)) {
                rest.add(run.ops().get(i));
            }
        }
        return rest;
    }

    /** Keeps a candidate from being run again, until {@link #stopSkipping}. */
    void skipFromNowOn(List<Op> candidate) {
        if (candidate.size() <= MAX_REMEMBERED_LENGTH) {
            candidatesToSkip.add(List.copyOf(candidate));
        }
    }

    void stopSkipping() {
        candidatesToSkip.clear();
    }

    long trials() {
        return trialCount;
    }

    boolean isOutOfBudget() {
        return isOutOfBudget;
    }
}
