package dev.pagetwin.checker.model.explore.engine;

import java.util.stream.LongStream;

/** Estimates the unvisited states, assuming that the growth per level keeps falling by the same factor. */
final class RemainingStatesForecast {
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
