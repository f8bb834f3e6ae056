package dev.pagetwin.checker.model.explore.engine;

import java.util.List;
import java.util.Locale;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Adds up the workers' {@link Slice}s after each level, and builds the result. A bad state or step ends the search
 * after the current level. A stall, such as a deadlock, does not, and is reported only if neither is found.
 */
public final class SearchCoordinator {
    private final Model model;
    private final ProgressListener listener;
    private final SearchTotals totals;

    private final LevelCounts levelCounts;

    private final FirstViolations violations = new FirstViolations();
    private final long startNanos = System.nanoTime();

    private boolean canExpandFurther;

    /** The level that the workers have expanded last; -1 if they have only received the initial states. */
    private int expandedLevel;

    private long frontierSize;

    private @Nullable Stall firstStall;

    private record Stall(int level, long position) {}

    public SearchCoordinator(Model model, ProgressListener listener) {
        this.model = model;
        this.listener = listener;
        this.totals = new SearchTotals(model.actions().size(), model.counters().size());
        this.levelCounts =
                new LevelCounts(model.actions().size(), model.counters().size());
    }

    public int levelToExpand() {
        return totals.depth();
    }

    public long frontierSize() {
        return frontierSize;
    }

    public boolean shouldContinue() {
        return canExpandFurther && totals.distinctStates() <= model.maxStates();
    }

    /** Call it once for the initial states, and then after each level. */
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
        // Initial states have no action to be counted for.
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

    /** Call once {@link #shouldContinue} is false. */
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

    SearchResult incomplete(String reason) {
        return SearchResult.of(model, totals, SearchResult.Status.INCOMPLETE, /* violation= */ null, reason);
    }
}
