package dev.pagetwin.checker.model.explore.engine;

import java.util.List;
import java.util.Locale;
import java.util.stream.LongStream;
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

    /** Estimates the unvisited states, assuming that the growth per level keeps falling by the same factor. */
    static final class RemainingStatesForecast {
        private static final long UNKNOWN = -1;
        private static final int MAX_FUTURE_LEVELS = 10_000;
        /** Estimates above this multiple of the visited states are discarded as unreliable. */
        private static final int MAX_MULTIPLE_OF_VISITED = 20;

        private RemainingStatesForecast() {}

        /** Returns -1 if unknown. */
        static long remainingStates(long[] levels) {
            int levelCount = levels.length;
            if (levelCount < 3) {
                return UNKNOWN;
            }
            long lastSize = levels[levelCount - 1];
            long secondLastSize = levels[levelCount - 2];
            long thirdLastSize = levels[levelCount - 3];
            if (thirdLastSize == 0 || secondLastSize == 0) {
                return UNKNOWN;
            }
            double growth = (double) lastSize / secondLastSize;
            double previousGrowth = (double) secondLastSize / thirdLastSize;
            double growthTrend = growth / previousGrowth;
            if (growthTrend >= 1 && growth >= 1) {
                return UNKNOWN;
            }
            double remaining = 0;
            double levelSize = lastSize;
            for (int i = 0; i < MAX_FUTURE_LEVELS && levelSize >= 1; i++) {
                growth *= Math.min(growthTrend, 1);
                levelSize *= growth;
                remaining += levelSize;
            }
            double visited = (double) LongStream.of(levels).sum();
            boolean isPlausible = remaining < MAX_MULTIPLE_OF_VISITED * visited;
            return isPlausible ? (long) remaining : UNKNOWN;
        }
    }
}
