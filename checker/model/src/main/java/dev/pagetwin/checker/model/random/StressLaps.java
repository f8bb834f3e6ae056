package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.model.random.generate.StressSize;
import dev.pagetwin.checker.model.twin.Design;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tells a {@link RunSchedule} which runs of a random search are stress runs, and which machine each gets. A stress run
 * is a long run on a machine of realistic size. Most other runs are short, and use small machines.
 *
 * <p>A <em>lap</em> has its own list of large machines, which suit the <em>design</em> (the implementation under test).
 * The stress runs of the first lap come early and close together, so that even a short search tests every size.
 * Thread-safe.
 */
final class StressLaps {
    /** The stress runs of the first lap are spread evenly among this many runs of the search. */
    private static final int SPAN_OF_FIRST_LAP = 700;

    /** The bugs of a design that changes core mm are mostly races, which short runs find best. */
    private static final int SPAN_OF_FIRST_LAP_OF_CORE_MM = 3_700;

    /** After the first lap, one in so many runs is a stress run. Each costs as much as dozens of short runs. */
    private static final int RUNS_PER_LATER_STRESS_RUN = 600;

    private final Design design;
    private final int runsPerLap;

    /** The machines of each lap, computed on first use. */
    private final Map<Long, List<StressSize>> laps = new ConcurrentHashMap<>();

    /** @param isEnabled whether the search has stress runs at all */
    StressLaps(Design design, boolean isEnabled) {
        this.design = design;
        this.runsPerLap = isEnabled ? sizesFor(design, /* lap= */ 0).size() : 0;
    }

    /** The number of stress runs in a lap; 0 if the search has none. */
    int runsPerLap() {
        return runsPerLap;
    }

    /**
     * How many of the first {@code runs} runs are stress runs. A search begins by replaying known bugs, and those
     * replays are not counted in {@code runs}.
     */
    long stressRunsAmongFirst(long runs) {
        if (runsPerLap == 0) {
            return 0;
        }
        long firstLapEnd = design.hasOnlyArchHooks() ? SPAN_OF_FIRST_LAP : SPAN_OF_FIRST_LAP_OF_CORE_MM;
        if (runs <= firstLapEnd) {
            return runs * runsPerLap / firstLapEnd;
        }
        return runsPerLap + (runs - firstLapEnd) / RUNS_PER_LATER_STRESS_RUN;
    }

    /** The machine of the stress run with this index, from 0. */
    StressSize sizeOfRun(long index) {
        List<StressSize> sizes = sizesOfLap(index / runsPerLap);
        long indexInLap = index % runsPerLap;
        // A later lap may have fewer machines than the first. It then uses its first machines again.
        return sizes.get((int) (indexInLap % sizes.size()));
    }

    /** The machines of the lap with this number, from 0. */
    List<StressSize> sizesOfLap(long number) {
        return laps.computeIfAbsent(number, lap -> sizesFor(design, lap));
    }

    /**
     * The machines of a lap that the design supports, which are those without a skip reason. A design that only stores
     * the tags of swapped-out pages gets only the machines whose stress run fills swap.
     */
    private static List<StressSize> sizesFor(Design design, long lap) {
        return StressSize.ofLap(lap).stream()
                .filter(size -> design.skipReason(size.preset().bounds()) == null)
                .filter(size -> size.fillsSwap() || !design.onlyStoresSwapTags())
                .toList();
    }
}
