package dev.pagetwin.checker.linux.run.budget;

import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.linux.search.SearchBudget;

/**
 * An extra budget for confirming and shrinking failures, on top of a search's default budget. Shrinking one old bug of
 * the unpatched kernel can cost as much as a whole search. If the search paid for that, a patch could pass after very
 * few tests. Both budgets are counted in steps, each the work of an average call.
 */
public final class TriageAllowance {
    private long stepsLeft;

    /** The allowance is zero if the budget gives a number of steps, as with {@code --steps}. */
    public TriageAllowance(Budget budget) {
        stepsLeft = budget.steps() == null ? SearchBudget.FOR_PATCH.extended() : 0;
    }

    /**
     * Pays for {@code steps} as far as the allowance lasts, and returns the rest, which the search has to pay. Once the
     * run has failed, the search pays all.
     */
    public long payAndReturnUnpaidSteps(long steps, boolean runHasFailed) {
        long covered = runHasFailed ? 0 : Math.min(stepsLeft, steps);
        stepsLeft -= covered;
        return steps - covered;
    }
}
