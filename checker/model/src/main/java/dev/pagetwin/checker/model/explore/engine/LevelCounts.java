package dev.pagetwin.checker.model.explore.engine;

import java.util.Arrays;

/** The statistics of one search level, for one worker or summed over all. */
final class LevelCounts {
    /** For each action, the number of states in which it was enabled. */
    final long[] statesEnablingAction;

    /** For each action, the number of its transitions. */
    final long[] transitionsByAction;

    /** The values of {@link Model#counters}. */
    final long[] counters;

    long transitions;

    /** A serial number of the state whose transitions are being counted. */
    private long currentState;

    /** For each action, the serial number of the last state that had a transition with this action. */
    private final long[] lastStateEnablingAction;

    LevelCounts(int actions, int counters) {
        this.statesEnablingAction = new long[actions];
        this.transitionsByAction = new long[actions];
        this.counters = new long[counters];
        this.lastStateEnablingAction = new long[actions];
    }

    /** Starts to count the transitions of another state. */
    void beginState() {
        currentState++;
    }

    /** Counts a transition of an action. The first from each state also counts that state as enabling the action. */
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
