package dev.pagetwin.checker.model.explore.engine;

import java.util.List;
import java.util.Locale;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Keeps the totals of a breadth-first search, and decides when the search ends. The states are divided among workers,
 * which are threads or Apache Spark tasks. After each level, this class adds up a summary from each worker's
 * {@link Slice}, its share of the states. At the end it builds the result. If a property is violated, the result has a
 * trace: the steps that lead to the violation.
 *
 * <p>A <em>bad state</em> or <em>bad step</em> violates a safety property, and ends the search after the current level.
 * A <em>stall</em> is a state that cannot make progress, as in a deadlock. It does not end the search, and is reported
 * only if no bad state or step is found.
 */
public final class SearchCoordinator {
    private final Model model;
    private final ProgressListener listener;
    private final SearchTotals totals;

    /** The statistics of the level that is being added up. */
    private final LevelCounts levelCounts;

    private final FirstViolations violations = new FirstViolations();
    private final long startNanos = System.nanoTime();

    /** Whether the last level has found new states, and no bad state or step. */
    private boolean canExpandFurther;

    /** The level that the workers have expanded last; -1 if they have only received the initial states. */
    private int expandedLevel;

    /** The number of states that wait to be expanded. */
    private long frontierSize;

    private @Nullable Stall firstStall;

    /** Where a stall was found: its level, and its {@link StatePosition} there. */
    private record Stall(int level, long position) {}

    /** Creates the coordinator for a new search. */
    public SearchCoordinator(Model model, ProgressListener listener) {
        this.model = model;
        this.listener = listener;
        this.totals = new SearchTotals(model.actions().size(), model.counters().size());
        this.levelCounts =
                new LevelCounts(model.actions().size(), model.counters().size());
    }

    /** The level that is expanded next. */
    public int levelToExpand() {
        return totals.depth();
    }

    /** The number of states in the level that is expanded next. */
    public long frontierSize() {
        return frontierSize;
    }

    /** Whether the search goes on: states remain, no bad state or step was found, and there are not too many states. */
    public boolean shouldContinue() {
        return canExpandFurther && totals.distinctStates() <= model.maxStates();
    }

    /**
     * Adds up the {@link Slice#summary} of each slice. Call it once for the initial states, and then after each level.
     */
    public void addLevel(List<long[]> encodedSummaries) {
        // Level 0 holds the initial states. In the first call the totals have no level yet, so their depth is -1.
        expandedLevel = totals.depth();
        List<Slice.Summary> summaries = encodedSummaries.stream()
                .map(words -> new Slice.Summary(words, model.actions().size()))
                .toList();
        for (Slice.Summary summary : summaries) {
            summary.addReportTo(levelCounts, violations);
        }
        if (firstStall == null && violations.hasStalledState()) {
            firstStall = new Stall(expandedLevel, violations.stalledStatePosition());
        }
        // A worker stops at a bad state. The counts of this level are then incomplete, so leave them out.
        if (violations.hasBadState()) {
            canExpandFurther = false;
            return;
        }
        frontierSize = summaries.stream().mapToLong(Slice.Summary::frontierSize).sum();
        addToTotals(summaries);
        canExpandFurther = frontierSize > 0 && !violations.hasBadStep();
        reportProgress(summaries.stream().mapToLong(Slice.Summary::bytes).sum());
    }

    private void addToTotals(List<Slice.Summary> summaries) {
        // A new state is counted for the action (operation of the model) that has led to it. Initial states have none.
        boolean areInitialStates = expandedLevel < 0;
        if (!areInitialStates) {
            for (Slice.Summary summary : summaries) {
                summary.addNewStatesByActionTo(totals.newStatesByAction);
            }
        }
        if (frontierSize > 0) {
            totals.addLevel(frontierSize);
        }
        totals.add(levelCounts);
        levelCounts.clear();
    }

    /** Tells the listener how far the search is, and how much memory it uses. */
    void reportProgress(long bytesInUse) {
        if (listener == ProgressListener.NONE) {
            return;
        }
        long distinct = totals.distinctStates();
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        listener.at(new SearchProgress(
                totals.depth(),
                frontierSize,
                distinct,
                distinct / seconds,
                bytesInUse,
                RemainingStatesForecast.remainingStates(totals.levels())));
    }

    /**
     * The search result. Call once {@link #shouldContinue} is false.
     *
     * @param parents tells from which state each state was reached, which is needed for a trace
     */
    public SearchResult buildResult(ParentLookup parents) {
        if (violations.hasBadStateOrStep()) {
            return violated(new TraceRebuilder(model, parents).traceBadStateOrStep(violations, expandedLevel));
        }
        // If states remain, the search has stopped at its limit on the number of states.
        if (canExpandFurther) {
            String reason = String.format(Locale.ROOT, "more than %,d states", model.maxStates());
            return firstStallOrElse(incomplete(reason), parents);
        }
        return firstStallOrElse(exhausted(), parents);
    }

    /** Returns the first stall as a violation, if a finished level contains one. If not, returns {@code otherwise}. */
    SearchResult firstStallOrElse(SearchResult otherwise, ParentLookup parents) {
        Stall stall = firstStall;
        if (stall == null) {
            return otherwise;
        }
        return violated(new TraceRebuilder(model, parents).traceStall(stall.level(), stall.position()));
    }

    private SearchResult exhausted() {
        return SearchResult.of(model, totals, SearchResult.Status.EXHAUSTED, /* violation= */ null, /* reason= */ null);
    }

    private SearchResult violated(SearchResult.Violation violation) {
        return SearchResult.of(model, totals, SearchResult.Status.VIOLATED, violation, /* reason= */ null);
    }

    /** The result of a search that ends early, with the counts of its finished levels. */
    SearchResult incomplete(String reason) {
        return SearchResult.of(model, totals, SearchResult.Status.INCOMPLETE, /* violation= */ null, reason);
    }
}
