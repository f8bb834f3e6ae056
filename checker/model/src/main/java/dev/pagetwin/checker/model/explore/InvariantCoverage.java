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
 * Checks the invariants for one thread, and counts their preconditions. For each state, call
 * {@link #invariantsBrokenIn}, unless the search skips the invariants, and then {@link #countState}.
 */
final class InvariantCoverage {
    private final Oracle stateOracle = new Oracle();
    private final Oracle stepOracle = new Oracle();

    private final long[] preconditionsBefore = new long[Invariants.ALL.size()];

    private final RaceCounters races = new RaceCounters(CoverageCounters.FIRST_RACE);

    private final Meeting featuresOnOnePage;

    private final @Nullable Widening widening;

    InvariantCoverage(Preset preset) {
        this.featuresOnOnePage = new Meeting(preset.features());
        this.widening = preset.widening();
    }

    /** A {@link Machine} stores no reference counts, so they are assumed to be correct. */
    List<String> invariantsBrokenIn(Machine m) {
        for (int i = 0; i < preconditionsBefore.length; i++) {
            preconditionsBefore[i] = stateOracle.preconditionHits(i);
        }
        return stateOracle.brokenStateInvariants(m);
    }

    List<String> invariantsBrokenBy(TakenStep step, Sink sink) {
        return stepOracle.brokenStepInvariants(step, sink::count);
    }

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
