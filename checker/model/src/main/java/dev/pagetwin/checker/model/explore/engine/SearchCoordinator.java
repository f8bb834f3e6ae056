package dev.pagetwin.checker.model.explore.engine;

import java.util.List;
import java.util.Locale;

/**
 * The coordinator of a search, on threads and on Spark alike. After each level it adds up the summaries of all
 * {@link Slice}s, and decides whether the search goes on. At the end it builds the result, with a trace if a property
 * is violated.
 *
 * <p>A violation of safety, by a state or by a transition, ends the search after its level. A <em>stall</em>, a state
 * that violates a progress property, does not end the search. A stall is reported only if no safety violation is found.
 */
public final class SearchCoordinator {
    private final Model model;
    private final ProgressListener observer;
    private final SearchTotals totals;

    /** The statistics of the level that is being added up. */
    private final LevelCounts tally;

    private final FirstViolations violations = new FirstViolations();
    private final long startNanos = System.nanoTime();

    /** Whether the last level has found new states, and no violation. */
    private boolean hasFrontier;

    /** The level whose results were taken last; -1 for the initial states. */
    private int expandedLevel;

    private long frontier;

    /** The level of the first state that stalls, or -1. */
    private int stallLevel = -1;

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

    /** The number of states in that level. */
    public long frontier() {
        return frontier;
    }

    /** Whether unexpanded states remain within the limit, and no violation was found. */
    public boolean hasMore() {
        return hasFrontier && totals.distinctStates() <= model.maxStates();
    }

    /** Aggregates the summaries of all slices. Call once for the initial states, then after each level. */
    public void addLevel(List<long[]> summaries) {
        expandedLevel = totals.depth();
        int actions = model.actions().size();
        for (long[] summary : summaries) {
            SliceReport.decodeAndAdd(summary, Slice.SUMMARY_HEADER_WORDS + actions, tally, violations);
        }
        if (stallLevel < 0 && violations.hasStalledState()) {
            stallLevel = expandedLevel;
            stallPosition = violations.stalledStatePosition();
        }
        // A slice stops at a violating state, so the counts of this level are incomplete and are left out.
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
    public SearchResult outcome(ParentLookup origins) {
        if (violations.hasBadStateOrStep()) {
            return violated(new TraceRebuilder(model, origins).violation(violations, expandedLevel));
        }
        // If states remain, the search has stopped at its limit on the number of states.
        if (hasFrontier) {
            String reason = String.format(Locale.ROOT, "more than %,d states", model.maxStates());
            return firstStallOrElse(incomplete(reason), origins);
        }
        return firstStallOrElse(exhausted(), origins);
    }

    /**
     * If a finished level contains a stall, returns the first stall as a violation. Otherwise returns the given result.
     * A stall counts even if the search is incomplete.
     */
    SearchResult firstStallOrElse(SearchResult otherwise, ParentLookup origins) {
        if (stallLevel < 0) {
            return otherwise;
        }
        return violated(new TraceRebuilder(model, origins).stall(stallLevel, stallPosition));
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
