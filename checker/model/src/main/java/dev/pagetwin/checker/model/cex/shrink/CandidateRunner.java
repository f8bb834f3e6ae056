package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs candidates within the budget, and tells whether they have the failure that is being shrunk. */
final class CandidateRunner {
    /** Longer candidates are not remembered, so that long runs do not fill the memory. */
    private static final int MAX_REMEMBERED_LENGTH = 64;

    private final Trial trial;

    private final FailureIdentity wantedFailure;
    private final ShrinkBudget budget;

    private final Set<List<Op>> candidatesToSkip = new HashSet<>();

    private long trialCount;

    private boolean isOutOfBudget;

    CandidateRunner(Trial trial, FailureIdentity wantedFailure, ShrinkBudget budget) {
        this.trial = trial;
        this.wantedFailure = wantedFailure;
        this.budget = budget;
    }

    Run runOriginal(List<Op> ops) {
        trialCount++;
        Run run = trial.run(ops);
        if (!wantedFailure.matches(run.divergence())) {
            throw new NoFailureToShrink("the operations do not fail as they should: " + run.divergence());
        }
        return run;
    }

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

    /** Stops early, with the latest failing run, if the failure disappears or the budget runs out. */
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

    /** The last step, which fails, always stays. */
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
