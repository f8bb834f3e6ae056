package dev.pagetwin.checker.model.explore.engine;

import java.util.List;
import java.util.Locale;

/** Adds up the results of each level's {@link Slice}s, on threads and on Spark alike. */
public final class SlicedSearch {
    private final Model model;
    private final ProgressListener observer;
    private final Totals totals;
    private final Tally tally;
    private final Violations violations = new Violations();
    private final long started = System.nanoTime();
    private boolean more;
    private int expanded;
    private long frontier;

    /** The level of the first state that stalls, or -1. */
    private int stallLevel = -1;

    private long stallPosition;

    /** Creates the coordinator for a new search. */
    public SlicedSearch(Model model, ProgressListener observer) {
        this.model = model;
        this.observer = observer;
        this.totals = new Totals(model.actions().size(), model.counters().size());
        this.tally = new Tally(model.actions().size(), model.counters().size());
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
        return more && totals.distinct() <= model.maxStates();
    }

    /** Aggregates the summaries of all slices. Call once for the initial states, then after each level. */
    public void take(List<long[]> summaries) {
        expanded = totals.depth();
        int actions = model.actions().size();
        for (long[] summary : summaries) {
            SliceReport.add(summary, Slice.HEAD + actions, tally, violations);
        }
        if (stallLevel < 0 && Violations.isSome(violations.stalled())) {
            stallLevel = expanded;
            stallPosition = violations.stalled();
        }
        if (Violations.isSome(violations.state())) {
            more = false;
            return;
        }
        long states = 0;
        long bytes = 0;
        long[] fresh = new long[actions];
        for (long[] summary : summaries) {
            states += summary[0];
            bytes += summary[1];
            for (int i = 0; expanded >= 0 && i < actions; i++) {
                fresh[i] += summary[Slice.HEAD + i];
            }
        }
        Totals.add(totals.fresh, fresh);
        if (states > 0) {
            totals.addLevel(states);
        }
        totals.add(tally);
        tally.clear();
        more = states > 0 && !Violations.isSome(violations.step());
        frontier = states;
        report(bytes);
    }

    /** Tells the observer how far the search is. */
    void report(long bytes) {
        if (observer == ProgressListener.NONE) {
            return;
        }
        long distinct = totals.distinct();
        double seconds = (System.nanoTime() - started) / 1e9;
        observer.at(new SearchProgress(
                totals.depth(),
                frontier,
                distinct,
                distinct / seconds,
                bytes,
                Forecast.remainingStates(totals.levels())));
    }

    /** The search result. Call once {@link #hasMore} is false. */
    public SearchResult outcome(Origins origins) {
        if (Violations.isSome(violations.state()) || Violations.isSome(violations.step())) {
            return violated(new Tracer(model, origins).violation(violations, expanded));
        }
        if (more) {
            return stallOr(incomplete(String.format(Locale.ROOT, "more than %,d states", model.maxStates())), origins);
        }
        return stallOr(SearchResult.of(model, totals, SearchResult.Status.EXHAUSTED, null, null), origins);
    }

    /** The violation of progress, if a finished level has one. It stands whether or not the search is complete. */
    SearchResult stallOr(SearchResult otherwise, Origins origins) {
        return stallLevel < 0 ? otherwise : violated(new Tracer(model, origins).stall(stallLevel, stallPosition));
    }

    private SearchResult violated(SearchResult.Violation violation) {
        return SearchResult.of(model, totals, SearchResult.Status.VIOLATED, violation, null);
    }

    /** The result of a search that ends early, with the counts of its finished levels. */
    SearchResult incomplete(String reason) {
        return SearchResult.of(model, totals, SearchResult.Status.INCOMPLETE, null, reason);
    }
}
