package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.random.generate.ExhaustiveRun;
import dev.pagetwin.checker.model.random.generate.StressSize;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Says how much of its {@link RunSchedule} a search has executed, such as "100 of 240 seeded bugs replayed". */
public final class ScheduleProgress {
    /** The sweeps get at least 2 in 5 short runs until they are all done. This rounds that down to 1 in 3. */
    private static final long MAX_SHORT_RUNS_PER_SWEEP = 3;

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

    public String describeReplays() {
        if (plannedReplays == 0) {
            return "no seeded bug replayed";
        }
        return executed.replays() + " of " + Phrases.count(plannedReplays, "seeded bug") + " replayed";
    }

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
