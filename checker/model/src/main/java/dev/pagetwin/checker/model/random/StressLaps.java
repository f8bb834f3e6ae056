package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.model.random.generate.StressSize;
import dev.pagetwin.checker.model.twin.Design;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tells a {@link RunSchedule} when stress runs are due, and which machine each gets. A stress run is a long run on a
 * machine of realistic size. A <em>lap</em> is one pass through all stress machines that apply to the design. The first
 * lap comes early and quickly, so that even a short search tests every size. Thread-safe.
 */
final class StressLaps {
    /** The first lap is spread evenly over so many runs. */
    private static final int RUNS_IN_FIRST_LAP = 700;

    /**
     * For a design that changes core mm, the first lap begins after so many runs. Such a change is most likely wrong in
     * some interleaving, which short runs find best. For a design of hooks, the lap begins at once.
     */
    private static final int RUNS_BEFORE_FIRST_LAP_OF_CORE_MM = 3_000;

    /** Later stress runs are rarer, since each costs as much as dozens of short runs. */
    private static final int RUNS_PER_LATER_STRESS_RUN = 600;

    private final Design design;
    private final int runsPerLap;

    /** The machines of each lap, computed on first use. */
    private final Map<Long, List<StressSize>> laps = new ConcurrentHashMap<>();

    /** @param isEnabled whether the search has stress runs at all */
    StressLaps(Design design, boolean isEnabled) {
        this.design = design;
        this.runsPerLap = isEnabled ? sizesFor(design, 0).size() : 0;
    }

    /** The number of stress runs in a lap; 0 if the search has none. */
    int runsPerLap() {
        return runsPerLap;
    }

    /** The number of stress runs among the first so many runs after the replays of seeded bugs. */
    long stressRunsAmongFirst(long afterReplays) {
        long lapStart = design.hasOnlyHooks() ? 0 : RUNS_BEFORE_FIRST_LAP_OF_CORE_MM;
        long lapEnd = lapStart + RUNS_IN_FIRST_LAP;
        if (runsPerLap == 0 || afterReplays <= lapEnd) {
            long runsIntoLap = Math.max(0, afterReplays - lapStart);
            return runsIntoLap * runsPerLap / RUNS_IN_FIRST_LAP;
        }
        return runsPerLap + (afterReplays - lapEnd) / RUNS_PER_LATER_STRESS_RUN;
    }

    /** The machine of the stress run with this index, from 0. */
    StressSize sizeOfRun(long index) {
        List<StressSize> sizes = sizesOfLap(index / runsPerLap);
        long indexInLap = index % runsPerLap;
        // A later lap may have fewer machines than the first.
        return sizes.get((int) (indexInLap % sizes.size()));
    }

    /** The machines of the lap with this number, from 0. */
    List<StressSize> sizesOfLap(long number) {
        return laps.computeIfAbsent(number, lap -> sizesFor(design, lap));
    }

    /** The machines of a lap that apply to the design. A store of saved tags gets only those that fill swap. */
    private static List<StressSize> sizesFor(Design design, long lap) {
        return StressSize.ofLap(lap).stream()
                .filter(size -> design.skipReason(size.preset().bounds()) == null)
                .filter(size -> size.fillsSwap() || !design.onlyStoresSwapTags())
                .toList();
    }
}
