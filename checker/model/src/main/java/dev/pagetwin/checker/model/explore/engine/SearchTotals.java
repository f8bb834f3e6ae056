package dev.pagetwin.checker.model.explore.engine;

import java.util.Arrays;

/** Cumulative statistics of the finished search levels. */
final class SearchTotals {
    final long[] statesEnablingAction;
    final long[] transitionsByAction;
    final long[] newStatesByAction;

    final long[] counters;
    long transitions;

    private long[] levels = {};

    SearchTotals(int actions, int counters) {
        this.statesEnablingAction = new long[actions];
        this.transitionsByAction = new long[actions];
        this.newStatesByAction = new long[actions];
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

    long distinctStates() {
        return Arrays.stream(levels).sum();
    }

    void add(LevelCounts tally) {
        transitions += tally.transitions;
        add(statesEnablingAction, tally.statesEnablingAction);
        add(transitionsByAction, tally.transitionsByAction);
        add(counters, tally.counters);
    }

    static void add(long[] to, long[] more) {
        for (int i = 0; i < to.length; i++) {
            to[i] += more[i];
        }
    }
}
