package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.checker.model.twin.Oracle;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.invariant.TakenStep;
import dev.pagetwin.spec.preset.Meeting;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Widening;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks the invariants for one thread of an exhaustive search, and updates the {@link CoverageCounters} that say what
 * the search has tested. For each state, an expander first calls {@link #invariantsBrokenIn} and then
 * {@link #countState}.
 */
final class InvariantCoverage {
    // An oracle evaluates the invariants, and counts how often their preconditions hold.
    private final Oracle stateOracle = new Oracle();
    private final Oracle stepOracle = new Oracle();

    /** The oracle's count of each invariant's precondition, before it judged the last state. */
    private final long[] preconditionsBefore = new long[Invariants.ALL.size()];

    private final RaceCounters races = new RaceCounters(CoverageCounters.FIRST_RACE);

    /** Tells whether the features of a preset such as {@code swap+fork} act on one page at once. */
    private final Meeting meeting;

    /** The goal for which the preset was enlarged, such as two pages in swap; null if it was not enlarged. */
    private final @Nullable Widening widening;

    InvariantCoverage(Preset preset) {
        this.meeting = new Meeting(preset.features());
        this.widening = preset.widening();
    }

    /**
     * The invariants that a state violates, assuming correct reference counts. Saves the oracle's counts first, so that
     * {@link #countState} can tell which preconditions held in this state.
     */
    List<String> invariantsBrokenIn(Machine m) {
        for (int i = 0; i < preconditionsBefore.length; i++) {
            preconditionsBefore[i] = stateOracle.preconditionHits(i);
        }
        return stateOracle.brokenStateInvariants(m);
    }

    /** The invariants that a step violates. Counts those whose preconditions held. */
    List<String> invariantsBrokenBy(TakenStep step, Sink sink) {
        return stepOracle.brokenStepInvariants(step, sink::count);
    }

    /** Updates the counters for the state that was last passed to {@link #invariantsBrokenIn}. */
    void countState(Machine m, Sink sink) {
        countIf(meeting.happensIn(m), CoverageCounters.FEATURES_TOGETHER, sink);
        countIf(widening != null && widening.isReachedIn(m), CoverageCounters.WIDENING_GOAL_MET, sink);
        for (int i = 0; i < preconditionsBefore.length; i++) {
            boolean preconditionHeld = stateOracle.preconditionHits(i) > preconditionsBefore[i];
            countIf(preconditionHeld, /* counter= */ i, sink);
        }
        races.count(m, sink);
    }

    private static void countIf(boolean met, int counter, Sink sink) {
        if (met) {
            sink.count(counter);
        }
    }
}
