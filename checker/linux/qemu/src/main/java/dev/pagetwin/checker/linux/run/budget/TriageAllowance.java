package dev.pagetwin.checker.linux.run.budget;

import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.linux.search.SearchBudget;

/**
 * An extra budget in steps for judging failures. Shrinking one old bug can cost as much as a whole search, and if the
 * search paid for that, a patch could pass after very few tests.
 */
public final class TriageAllowance {
    private long stepsLeft;

    /** The allowance is zero if the budget gives a number of steps, as with {@code --steps}. */
    public TriageAllowance(Budget budget) {
        stepsLeft = budget.steps() == null ? SearchBudget.FOR_PATCH.extended() : 0;
    }

    /** Returns the steps that the search has to pay. Once the run has failed, it pays all. */
    public long payAndReturnUnpaidSteps(long steps, boolean runHasFailed) {
        long covered = runHasFailed ? 0 : Math.min(stepsLeft, steps);
        stepsLeft -= covered;
        return steps - covered;
    }
}
