package dev.pagetwin.checker.model.explore.engine;

import java.util.Arrays;

/** One worker's statistics for one search level. */
final class LevelCounts {
    /** For each action, the number of states in which it was enabled. */
    final long[] statesEnablingAction;

    /** For each action, the number of its transitions. */
    final long[] transitionsByAction;

    /** The values of {@link Model#counters}. */
    final long[] counters;

    long transitions;

    LevelCounts(int actions, int counters) {
        this.statesEnablingAction = new long[actions];
        this.transitionsByAction = new long[actions];
        this.counters = new long[counters];
    }

    void clear() {
        Arrays.fill(statesEnablingAction, 0);
        Arrays.fill(transitionsByAction, 0);
        Arrays.fill(counters, 0);
        transitions = 0;
    }
}
