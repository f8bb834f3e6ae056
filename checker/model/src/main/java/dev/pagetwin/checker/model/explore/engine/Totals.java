package dev.pagetwin.checker.model.explore.engine;

import java.util.Arrays;

/** Cumulative statistics of the finished search levels. */
final class Totals {
    // Indexed by action: the states in which it was enabled, its transitions, and the states first reached through it.
    final long[] enabled;
    final long[] taken;
    final long[] fresh;

    final long[] counters;
    long transitions;

    private long[] levels = {};

    Totals(int actions, int counters) {
        this.enabled = new long[actions];
        this.taken = new long[actions];
        this.fresh = new long[actions];
        this.counters = new long[counters];
    }

    /** The number of new states of each level. */
    long[] levels() {
        return levels;
    }

    void addLevel(long states) {
        levels = Arrays.copyOf(levels, levels.length + 1);
        levels[levels.length - 1] = states;
    }

    /** The level that is being expanded, or -1 before the initial states. */
    int depth() {
        return levels.length - 1;
    }

    long distinct() {
        return Arrays.stream(levels).sum();
    }

    /** Adds one worker's statistics for a level. */
    void add(Tally tally) {
        transitions += tally.transitions;
        add(enabled, tally.enabled);
        add(taken, tally.taken);
        add(counters, tally.counters);
    }

    static void add(long[] to, long[] more) {
        for (int i = 0; i < to.length; i++) {
            to[i] += more[i];
        }
    }
}
