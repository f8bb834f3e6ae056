package dev.pagetwin.checker.model.explore.engine;

import java.util.stream.LongStream;

/** Estimates the number of unvisited states from the trend in growth per search level. */
final class Forecast {
    private static final int FAR = 10_000;
    /** Estimates above this multiple of the visited states are discarded as unreliable. */
    private static final int TIMES = 20;

    private Forecast() {}

    /** The estimated number of remaining states if growth keeps slowing at its current rate; -1 if unknown. */
    static long remainingStates(long[] levels) {
        int n = levels.length;
        if (n < 3 || levels[n - 3] == 0 || levels[n - 2] == 0) {
            return -1;
        }
        double ratio = (double) levels[n - 1] / levels[n - 2];
        double change = ratio / ((double) levels[n - 2] / levels[n - 3]);
        if (change >= 1 && ratio >= 1) {
            return -1;
        }
        double sum = 0;
        double level = levels[n - 1];
        for (int i = 0; i < FAR && level >= 1; i++) {
            ratio *= Math.min(change, 1);
            level *= ratio;
            sum += level;
        }
        return sum < TIMES * (double) LongStream.of(levels).sum() ? (long) sum : -1;
    }
}
