package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.linux.run.KernelSearch;
import dev.pagetwin.checker.linux.search.SearchBudget;
import java.util.Set;

/**
 * Divides the user's budget among the searches for failures that {@code linux check} runs on a patch series. A budget
 * is counted in steps, where one step is the work of an average system call.
 *
 * <p>The first search is always planned. Further searches may follow, to cover the lines that the series deletes
 * ({@link CoverageStage}), and to test kernels with lockdep ({@link LockdepStage}).
 *
 * <p>By default, each further search gets a budget of its own. With {@code --steps}, all planned searches share the
 * given steps, by the weights of {@link Purpose}. For example, 900 steps give 600 to the first search and 300 to
 * lockdep, if only these two are planned. If a planned search turns out to be unnecessary, its share stays unused.
 *
 * @param given the user's budget
 * @param planned the kinds of search that the series may need
 */
record Budgets(Budget given, Set<Purpose> planned) {
    /** The default budget in {@link #forSearchFromKnownCalls}: a quarter of the first search's default. */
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

    /**
     * The budget of a further search that must find calls which reach code that has not run yet.
     *
     * @param searches how many searches divide the share of {@code purpose} among them
     */
    Budget forSearchOfUnreachedCode(Purpose purpose, int searches) {
        return given.steps() == null ? Budget.DEFAULT : forSearchFromKnownCalls(purpose, searches);
    }

    /**
     * The budget of a further search that starts from calls which are already known to reach the patch.
     *
     * @param searches how many searches divide the share of {@code purpose} among them
     */
    Budget forSearchFromKnownCalls(Purpose purpose, int searches) {
        Long steps = given.steps();
        return new Budget(/* time= */ null, steps == null ? SHORT_SEARCH_STEPS : share(steps, purpose, searches));
    }

    /**
     * Returns the budgets for the first search's <em>index</em>, a cached record of which calls reach each function of
     * the unpatched kernel. Building the index is slow, so the search first runs for some steps without it.
     */
    KernelSearch.Indexing indexingOfFirstSearch() {
        return new KernelSearch.Indexing(totalBudget().forIndex(), totalBudget().stepsBeforeIndex());
    }

    /**
     * Returns the budgets for the index of a search for deleted lines. Such a search uses the index from its first
     * step. The budget for building the index is the same as in the first search, so that both find the same index in
     * the cache.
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
