package dev.pagetwin.checker.model.explore.engine;

import java.util.List;
import java.util.Locale;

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
    private final ProgressListener observer;
    private final SearchTotals totals;

    /** The statistics of the level that is being added up. */
    private final LevelCounts tally;

    private final FirstViolations violations = new FirstViolations();
    private final long startNanos = System.nanoTime();

    /** Whether the last level has found new states, and no bad state or step. */
    private boolean hasFrontier;

    /** The level that the workers have expanded last; -1 if they have only received the initial states. */
    private int expandedLevel;

    /** The number of states that wait to be expanded. */
    private long frontier;

    /** The level of the first stall, or -1 if none was found. */
    private int stallLevel = -1;

    /** The {@link StatePosition} of the first stall within its level. */
    private long stallPosition;

    /** Creates the coordinator for a new search. */
    public SearchCoordinator(Model model, ProgressListener observer) {
        this.model = model;
        this.observer = observer;
        this.totals = new SearchTotals(model.actions().size(), model.counters().size());
        this.tally = new LevelCounts(model.actions().size(), model.counters().size());
    }

    /** The level that is expanded next. */
    public int depth() {
        return totals.depth();
    }

    /** The number of states in the level that is expanded next. */
    public long frontier() {
        return frontier;
    }

    /** Whether the search goes on: states remain, no bad state or step was found, and there are not too many states. */
    public boolean hasMore() {
        return hasFrontier && totals.distinctStates() <= model.maxStates();
    }

    /**
     * Adds up the summaries of all slices. Call it once for the initial states, and then after each level.
     *
     * <p>A summary has three parts. The header holds the number of new states and the memory in use. Next comes, for
     * each action (operation of the model), the number of new states that it has reached. The rest is a
     * {@link SliceReport}, with further statistics and the violations.
     */
    public void addLevel(List<long[]> summaries) {
        expandedLevel = totals.depth();
        int reportOffset = Slice.SUMMARY_HEADER_WORDS + model.actions().size();
        for (long[] summary : summaries) {
            SliceReport.decodeAndAdd(summary, reportOffset, tally, violations);
        }
        if (stallLevel < 0 && violations.hasStalledState()) {
            stallLevel = expandedLevel;
            stallPosition = violations.stalledStatePosition();
        }
        // A worker stops at a bad state. The counts of this level are then incomplete, so leave them out.
        if (violations.hasBadState()) {
            hasFrontier = false;
            return;
        }
        long states = 0;
        long bytes = 0;
        for (long[] summary : summaries) {
            states += summary[Slice.SUMMARY_STATES];
            bytes += summary[Slice.SUMMARY_BYTES];
        }
        // No action leads to an initial state.
        boolean areInitialStates = expandedLevel < 0;
        if (!areInitialStates) {
            addNewStatesByAction(summaries);
        }
        if (states > 0) {
            totals.addLevel(states);
        }
        totals.add(tally);
        tally.clear();
        hasFrontier = states > 0 && !violations.hasBadStep();
        frontier = states;
        reportProgress(bytes);
    }

    private void addNewStatesByAction(List<long[]> summaries) {
        for (long[] summary : summaries) {
            for (int action = 0; action < totals.newStatesByAction.length; action++) {
                totals.newStatesByAction[action] += summary[Slice.SUMMARY_HEADER_WORDS + action];
            }
        }
    }

    /** Tells the observer how far the search is. */
    void reportProgress(long bytes) {
        if (observer == ProgressListener.NONE) {
            return;
        }
        long distinct = totals.distinctStates();
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        observer.at(new SearchProgress(
                totals.depth(),
                frontier,
                distinct,
                distinct / seconds,
                bytes,
                RemainingStatesForecast.remainingStates(totals.levels())));
    }

    /** The search result. Call once {@link #hasMore} is false. */
    public SearchResult outcome(ParentLookup parents) {
        if (violations.hasBadStateOrStep()) {
            return violated(new TraceRebuilder(model, parents).violation(violations, expandedLevel));
        }
        // If states remain, the search has stopped at its limit on the number of states.
        if (hasFrontier) {
            String reason = String.format(Locale.ROOT, "more than %,d states", model.maxStates());
            return firstStallOrElse(incomplete(reason), parents);
        }
        return firstStallOrElse(exhausted(), parents);
    }

    /** Returns the first stall as a violation, if a finished level contains one. If not, returns {@code otherwise}. */
    SearchResult firstStallOrElse(SearchResult otherwise, ParentLookup parents) {
        if (stallLevel < 0) {
            return otherwise;
        }
        return violated(new TraceRebuilder(model, parents).stall(stallLevel, stallPosition));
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
