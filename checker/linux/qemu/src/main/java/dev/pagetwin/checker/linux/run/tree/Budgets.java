package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.linux.run.KernelSearch;
import dev.pagetwin.checker.linux.search.SearchBudget;
import java.util.Set;

/**
 * Divides the user's budget among the searches of one check. A budget is counted in steps, where one step is the work
 * of an average system call.
 *
 * <p>Besides the first search, a check may search for deleted lines that have not run ({@link CoverageStage}), and on
 * kernels with lockdep ({@link LockdepStage}). By default each of these gets its own budget on top of the first. With
 * {@code --steps} they share that number by the weights of {@link Purpose}, and the share of a search that turns out
 * not to be needed stays unused.
 *
 * @param given the user's budget
 * @param planned the kinds of search that the series may need
 */
record Budgets(Budget given, Set<Purpose> planned) {
    /** The default budget of a further search that only repeats calls which are known to reach the patch. */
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

    /** The budget of the first search. */
    Budget forFirstSearch() {
        Long steps = given.steps();
        return steps == null ? given : new Budget(given.time(), share(steps, Purpose.FIRST, /* searches= */ 1));
    }

    /** The budget for code that no search has run yet. {@code searches} is the number with this purpose. */
    Budget forNewCode(Purpose purpose, int searches) {
        return given.steps() == null ? Budget.DEFAULT : forKnownCode(purpose, searches);
    }

    /** The budget for code that another search has run. {@code searches} is the number with this purpose. */
    Budget forKnownCode(Purpose purpose, int searches) {
        Long steps = given.steps();
        return new Budget(/* time= */ null, steps == null ? SHORT_SEARCH_STEPS : share(steps, purpose, searches));
    }

    /**
     * How the first search gets the base's index, which records the calls that reach each kernel function. Building it
     * is slow, so that search first tries for a while without it.
     */
    KernelSearch.Indexing indexingOfFirstSearch() {
        return new KernelSearch.Indexing(totalBudget().forIndex(), totalBudget().stepsBeforeIndex());
    }

    /**
     * How a further search gets the base's index: at once. The budget for building it is the same in all searches and
     * for all series, so that they find the same index in the cache.
     */
    KernelSearch.Indexing indexingOfFurtherSearch() {
        return new KernelSearch.Indexing(totalBudget().forIndex(), /* earlySearchSteps= */ 0);
    }

    private SearchBudget totalBudget() {
        Long steps = given.steps();
        return steps == null ? SearchBudget.FOR_PATCH : SearchBudget.of(steps);
    }

    /** The steps of one of {@code searches} equal searches that together have the weight of {@code purpose}. */
    private long share(long steps, Purpose purpose, int searches) {
        int totalWeight = planned.stream().mapToInt(other -> other.weight).sum();
        return Math.max(1, (long) ((double) steps * purpose.weight / totalWeight / searches));
    }
}
