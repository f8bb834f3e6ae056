package dev.pagetwin.checker.model.explore.engine;

import java.util.stream.LongStream;

/**
 * Estimates the number of unvisited states from the trend in growth per search level.
 *
 * <p>The growth is the size of the last level divided by that of the one before. If the growth is falling, it is
 * assumed to keep falling by the same factor with each level, and the sizes of the future levels are summed.
 */
final class Forecast {
    private static final int MAX_FUTURE_LEVELS = 10_000;
    /** Estimates above this multiple of the visited states are discarded as unreliable. */
    private static final int MAX_MULTIPLE_OF_VISITED = 20;

    private Forecast() {}

    /** The estimated number of remaining states if growth keeps slowing at its current rate; -1 if unknown. */
    static long remainingStates(long[] levels) {
        int n = levels.length;
        if (n < 3 || levels[n - 3] == 0 || levels[n - 2] == 0) {
            return -1;
        }
        double growth = (double) levels[n - 1] / levels[n - 2];
        double growthTrend = growth / ((double) levels[n - 2] / levels[n - 3]);
        if (growthTrend >= 1 && growth >= 1) {
            return -1;
        }
        double remaining = 0;
        double levelSize = levels[n - 1];
        for (int i = 0; i < MAX_FUTURE_LEVELS && levelSize >= 1; i++) {
            growth *= Math.min(growthTrend, 1);
            levelSize *= growth;
            remaining += levelSize;
        }
        return remaining
                        < MAX_MULTIPLE_OF_VISITED
                                * (double) LongStream.of(levels).sum()
                ? (long) remaining
                : -1;
    }
}
