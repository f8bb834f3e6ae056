package dev.pagetwin.checker.model.explore.engine;

import java.util.Arrays;

/** One worker's statistics for one search level. */
final class Tally {
    /** For each action, the number of states in which it was enabled. */
    final long[] enabled;

    /** For each action, the number of its transitions. */
    final long[] taken;

    /** The values of {@link Model#counters}. */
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
