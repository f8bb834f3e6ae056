package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.random.generate.ExhaustiveRun;
import dev.pagetwin.checker.model.random.generate.StressSize;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Says in words how much of its {@link RunSchedule} a random search has executed, such as "100 of 240 seeded bugs
 * replayed". Reports print these phrases. A search has four kinds of run:
 *
 * <ul>
 *   <li>a <em>replay</em> repeats the steps that expose a seeded (known) bug;
 *   <li>a <em>stress run</em> uses a machine of realistic size. One pass through a list of these is a <em>lap</em>;
 *   <li>an <em>exhaustive run</em> tries every case of one kind, such as each allocation that can fail;
 *   <li>a <em>short run</em> uses a small machine. Some short runs are <em>sweeps</em>, which begin with a folio whose
 *       PTEs are not dirty (a "clean folio"), and try a racing hardware access at each PTE write.
 * </ul>
 *
 * <p>A user may restrict the search by naming <em>presets</em>, which are machine sizes with their allowed operations.
 * The search then has no stress runs, exhaustive runs or sweeps.
 */
public final class ScheduleProgress {
    /**
     * The sweeps get at least 2 in 5 short runs until they are all done: see the shares of the other kinds in
     * {@link RunSchedule} and {@link ShortRunPlanner}. This rounds that down to 1 in 3. So 10 sweeps are sure to be
     * done after 30 short runs.
     */
    private static final long MAX_SHORT_RUNS_PER_SWEEP = 3;

    /** A number of runs for each kind of run. */
    record RunCounts(long replays, long stressRuns, long exhaustiveRuns, long shortRuns) {}

    private final RunCounts executed;
    private final int plannedReplays;
    private final StressLaps stressLaps;

    /** Null if the search has ended before they were planned. */
    private final @Nullable List<ExhaustiveRun> plannedExhaustiveRuns;

    private final int plannedSweeps;

    ScheduleProgress(
            RunCounts executed,
            int plannedReplays,
            StressLaps stressLaps,
            @Nullable List<ExhaustiveRun> plannedExhaustiveRuns,
            int plannedSweeps) {
        this.executed = executed;
        this.plannedReplays = plannedReplays;
        this.stressLaps = stressLaps;
        this.plannedExhaustiveRuns = plannedExhaustiveRuns;
        this.plannedSweeps = plannedSweeps;
    }

    /** Says how many seeded bugs the search has replayed. */
    public String describeReplays() {
        if (plannedReplays == 0) {
            return "no seeded bug replayed";
        }
        return executed.replays() + " of " + Phrases.count(plannedReplays, "seeded bug") + " replayed";
    }

    /** Says which machines of realistic size the search has tested. */
    public String describeStressRuns() {
        if (!hasStressRuns()) {
            return "none, since presets were named";
        }
        int machines = stressLaps.runsPerLap();
        if (!hasTestedEveryStressMachine()) {
            return "only " + executed.stressRuns() + " of " + machines + " machines, since the search was short";
        }
        return Phrases.count(executed.stressRuns(), "run") + " on " + machines + " machines, "
                + StressSize.describe(stressLaps.sizesOfLap(0));
    }

    /** Says which cases the search has tested exhaustively. */
    public String describeExhaustiveRuns() {
        if (!hasFinishedExhaustiveRunsAndSweeps()) {
            return "only a part of the exhaustive runs, since the search was short";
        }
        List<String> parts = new ArrayList<>();
        if (plannedExhaustiveRuns != null && !plannedExhaustiveRuns.isEmpty()) {
            parts.add(ExhaustiveRun.describe(plannedExhaustiveRuns));
        }
        if (plannedSweeps > 0) {
            parts.add("a race of hardware at each PTE write of " + Phrases.count(plannedSweeps, "run")
                    + " on a clean folio");
        }
        if (parts.isEmpty()) {
            return hasStressRuns() ? "nothing" : "nothing, since presets were named";
        }
        return String.join("; ", parts);
    }

    /** Says what a default search would have tested and this search has not, and why. Empty if there is nothing. */
    public List<String> describeOmissions() {
        if (!hasStressRuns()) {
            return List.of("other presets and real sizes, since presets were named");
        }
        if (hasTestedEveryStressMachine() && hasFinishedExhaustiveRunsAndSweeps()) {
            return List.of();
        }
        return List.of("some real sizes or exhaustive runs, since the search was short");
    }

    /** True unless the user has named presets. */
    private boolean hasStressRuns() {
        return stressLaps.runsPerLap() > 0;
    }

    private boolean hasTestedEveryStressMachine() {
        return executed.stressRuns() >= stressLaps.runsPerLap();
    }

    private boolean hasFinishedExhaustiveRunsAndSweeps() {
        boolean areSweepsDone = executed.shortRuns() >= MAX_SHORT_RUNS_PER_SWEEP * plannedSweeps;
        return plannedExhaustiveRuns != null
                && executed.exhaustiveRuns() >= plannedExhaustiveRuns.size()
                && areSweepsDone;
    }
}
