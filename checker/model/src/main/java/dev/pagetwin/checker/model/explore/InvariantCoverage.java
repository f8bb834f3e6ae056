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
 * Checks the invariants for one thread of an exhaustive search, and counts what the search has tested in the
 * {@link CoverageCounters}. An invariant of the form "if A, then B" is only tested where its <em>precondition</em> A
 * holds, so there is a counter for each precondition.
 *
 * <p>For each state, the caller first calls {@link #invariantsBrokenIn}, unless the search skips the invariants, and
 * then {@link #countState}. The counts go to a {@link Sink}, which belongs to the search engine.
 */
final class InvariantCoverage {
    // An oracle evaluates the invariants, and counts how often their preconditions hold.
    private final Oracle stateOracle = new Oracle();
    private final Oracle stepOracle = new Oracle();

    /** For each invariant, {@link #stateOracle}'s count of its precondition before the last state was checked. */
    private final long[] preconditionsBefore = new long[Invariants.ALL.size()];

    private final RaceCounters races = new RaceCounters(CoverageCounters.FIRST_RACE);

    /** In a search that combines features, such as {@code swap+fork}, tells whether all act on one page at once. */
    private final Meeting featuresOnOnePage;

    /** The goal for which the machine was enlarged, such as two pages in swap; null if it was not enlarged. */
    private final @Nullable Widening widening;

    /** @param preset the configuration of the search */
    InvariantCoverage(Preset preset) {
        this.featuresOnOnePage = new Meeting(preset.features());
        this.widening = preset.widening();
    }

    /**
     * The invariants that a state violates. Saves the oracle's counts first, so that {@link #countState} can tell which
     * preconditions held in this state. A {@link Machine} stores no reference counts, so they are assumed to be
     * correct.
     */
    List<String> invariantsBrokenIn(Machine m) {
        for (int i = 0; i < preconditionsBefore.length; i++) {
            preconditionsBefore[i] = stateOracle.preconditionHits(i);
        }
        return stateOracle.brokenStateInvariants(m);
    }

    /** The invariants that a step violates. Also counts each invariant about steps whose precondition held. */
    List<String> invariantsBrokenBy(TakenStep step, Sink sink) {
        return stepOracle.brokenStepInvariants(step, sink::count);
    }

    /** Updates the counters for the state that was last passed to {@link #invariantsBrokenIn}. */
    void countState(Machine m, Sink sink) {
        countIf(featuresOnOnePage.happensIn(m), CoverageCounters.FEATURES_TOGETHER, sink);
        countIf(widening != null && widening.goalIsReachedIn(m), CoverageCounters.WIDENING_GOAL_MET, sink);
        for (int i = 0; i < preconditionsBefore.length; i++) {
            boolean preconditionHeld = stateOracle.preconditionHits(i) > preconditionsBefore[i];
            // The counters of the invariants come first, so an invariant's index is also the index of its counter.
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
