package dev.pagetwin.checker.model.explore.engine;

import java.util.Arrays;

/** One worker's statistics for one search level. */
final class Tally {
    final long[] enabled;
    final long[] taken;
    final long[] counters;
    long transitions;

    Tally(int actions, int counters) {
        this.enabled = new long[actions];
        this.taken = new long[actions];
        this.counters = new long[counters];
    }

    void clear() {
        Arrays.fill(enabled, 0);
        Arrays.fill(taken, 0);
        Arrays.fill(counters, 0);
        transitions = 0;
    }
}
