package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.linux.search.SearchBudget;

/**
 * Steps for the work on failures, on top of a default budget. Shrinking one bug of the base can cost as much as a whole
 * search, and a patch must not pass on what little is left.
 */
final class TriageAllowance {
    private long left;

    /** There is none with {@code --steps}, which bounds all work. */
    TriageAllowance(Budget budget) {
        left = budget.steps() == null ? SearchBudget.FOR_PATCH.extended() : 0;
    }

    /** Returns the part of these steps that the search has to pay. Once the run has failed, it pays all. */
    long charge(long steps, boolean runHasFailed) {
        long covered = runHasFailed ? 0 : Math.min(left, steps);
        left -= covered;
        return steps - covered;
    }
}
