package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.linux.run.KernelSearch;
import dev.pagetwin.checker.linux.search.SearchBudget;
import java.util.Set;

/**
 * Divides the user's budget among the searches of {@code linux check}. By default, each further search gets a budget of
 * its own. With {@code --steps}, all planned searches share them by weight, and an unneeded share stays unused.
 */
record Budgets(Budget given, Set<Purpose> planned) {
    private static final long SHORT_SEARCH_STEPS = SearchBudget.FOR_PATCH.steps() / 4;

    /** The purpose of a search, with its weight when {@code --steps} is divided. */
    enum Purpose {
        FIRST(2),
        DELETED_LINES(1),
        LOCKDEP(1);

        private final int weight;

        Purpose(int weight) {
            this.weight = weight;
        }
    }

    Budget forFirstSearch() {
        Long steps = given.steps();
        return steps == null ? given : new Budget(given.time(), share(steps, Purpose.FIRST, /* searches= */ 1));
    }

    /** {@code searches} divide the share of {@code purpose} among them. */
    Budget forSearchOfUnreachedCode(Purpose purpose, int searches) {
        return given.steps() == null ? Budget.DEFAULT : forSearchFromKnownCalls(purpose, searches);
    }

    Budget forSearchFromKnownCalls(Purpose purpose, int searches) {
        Long steps = given.steps();
        return new Budget(/* time= */ null, steps == null ? SHORT_SEARCH_STEPS : share(steps, purpose, searches));
    }

    /** Building the index is slow, so the first search runs for some steps without it. */
    KernelSearch.Indexing indexingOfFirstSearch() {
        return new KernelSearch.Indexing(totalBudget().forIndex(), totalBudget().stepsBeforeIndex());
    }

    /** The index has the same budget as in the first search, so that both find the same index in the cache. */
    KernelSearch.Indexing indexingOfFurtherSearch() {
        return new KernelSearch.Indexing(totalBudget().forIndex(), /* earlySearchSteps= */ 0);
    }

    private SearchBudget totalBudget() {
        Long steps = given.steps();
        return steps == null ? SearchBudget.FOR_PATCH : SearchBudget.of(steps);
    }

    private long share(long steps, Purpose purpose, int searches) {
        int totalWeight = planned.stream().mapToInt(other -> other.weight).sum();
        return Math.max(1, (long) ((double) steps * purpose.weight / totalWeight / searches));
    }
}
