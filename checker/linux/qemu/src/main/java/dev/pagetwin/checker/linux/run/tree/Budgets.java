package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.linux.run.KernelSearch;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.linux.search.SearchBudget;
import java.util.Set;

/**
 * Divides the budget among the searches of one check. By default each further search comes on top of the first. With
 * {@code --steps} they all share that number, and the share of a search that is not needed stays unused.
 *
 * @param given the user's budget
 * @param planned the kinds of search that the series may need
 */
record Budgets(Budget given, Set<Purpose> planned) {
    /** The default steps of a further search that follows known paths. */
    private static final long SHORT_SEARCH = SearchBudget.FOR_PATCH.steps() / 4;

    /** The purpose of a search, with its weight in {@code --steps}. */
    enum Purpose {
        FIRST(2),
        DELETED_LINES(1),
        LOCKDEP(1);

        private final int weight;

        Purpose(int weight) {
            this.weight = weight;
        }
    }

    Budget first() {
        Long steps = given.steps();
        return steps == null ? given : new Budget(given.time(), share(steps, Purpose.FIRST, 1));
    }

    /** The budget for code that no search has run yet. {@code searches} is the number with this purpose. */
    Budget forNewCode(Purpose purpose, int searches) {
        return given.steps() == null ? Budget.DEFAULT : forKnownCode(purpose, searches);
    }

    /** The budget for code that another search has run. {@code searches} is the number with this purpose. */
    Budget forKnownCode(Purpose purpose, int searches) {
        Long steps = given.steps();
        return new Budget(null, steps == null ? SHORT_SEARCH : share(steps, purpose, searches));
    }

    /** The first search asks for the base's index only after it has found nothing without. */
    KernelSearch.Indexing firstIndex() {
        return new KernelSearch.Indexing(totalBudget().forIndex(), totalBudget().beforeIndex());
    }

    /** The budget of the base's index is the same for all searches and all series, so that they share one index. */
    KernelSearch.Indexing index() {
        return new KernelSearch.Indexing(totalBudget().forIndex(), 0);
    }

    private SearchBudget totalBudget() {
        Long steps = given.steps();
        return steps == null ? SearchBudget.FOR_PATCH : SearchBudget.of(steps);
    }

    private long share(long steps, Purpose purpose, int searches) {
        int total = planned.stream().mapToInt(other -> other.weight).sum();
        return Math.max(1, (long) ((double) steps * purpose.weight / total / searches));
    }
}
