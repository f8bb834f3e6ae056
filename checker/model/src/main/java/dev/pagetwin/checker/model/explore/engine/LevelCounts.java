package dev.pagetwin.checker.model.explore.engine;

import java.util.Arrays;

/** The statistics of one search level, for one worker or summed over all. */
final class LevelCounts {
    final long[] statesEnablingAction;

    final long[] transitionsByAction;

    final long[] counters;

    long transitions;

    private long currentState;

    /** For each action, the serial number of the last state that had a transition with this action. */
    private final long[] lastStateEnablingAction;

    LevelCounts(int actions, int counters) {
        this.statesEnablingAction = new long[actions];
        this.transitionsByAction = new long[actions];
        this.counters = new long[counters];
        this.lastStateEnablingAction = new long[actions];
    }

    void beginState() {
        currentState++;
    }

    void countAction(int action) {
        transitionsByAction[action]++;
        if (lastStateEnablingAction[action] != currentState) {
            lastStateEnablingAction[action] = currentState;
            statesEnablingAction[action]++;
        }
    }

    void clear() {
        Arrays.fill(statesEnablingAction, 0);
        Arrays.fill(transitionsByAction, 0);
        Arrays.fill(counters, 0);
        transitions = 0;
    }
}
