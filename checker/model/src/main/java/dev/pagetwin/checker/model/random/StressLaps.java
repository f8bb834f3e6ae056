package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.model.random.generate.StressSize;
import dev.pagetwin.checker.model.twin.Design;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Says which runs are stress runs, and on which machine. A lap is one pass through a list of large machines. The first
 * lap comes early, so that even a short search tests every size. Thread-safe.
 */
final class StressLaps {
    /** The stress runs of the first lap are spread evenly among this many runs of the search. */
    private static final int SPAN_OF_FIRST_LAP = 700;

    /** The bugs of a design that changes core mm are mostly races, which short runs find best. */
    private static final int SPAN_OF_FIRST_LAP_OF_CORE_MM = 3_700;

    /** Each stress run costs as much as dozens of short runs. */
    private static final int RUNS_PER_LATER_STRESS_RUN = 600;

    private final Design design;
    private final int runsPerLap;

    private final Map<Long, List<StressSize>> laps = new ConcurrentHashMap<>();

    StressLaps(Design design, boolean isEnabled) {
        this.design = design;
        this.runsPerLap = isEnabled ? sizesFor(design, /* lap= */ 0).size() : 0;
    }

    /** The number of stress runs in a lap; 0 if the search has none. */
    int runsPerLap() {
        return runsPerLap;
    }

    /** {@code runs} counts no replays. */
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

    StressSize sizeOfRun(long index) {
        List<StressSize> sizes = sizesOfLap(index / runsPerLap);
        long indexInLap = index % runsPerLap;
        // A later lap may have fewer machines than the first. It then uses its first machines again.
        return sizes.get((int) (indexInLap % sizes.size()));
    }

    List<StressSize> sizesOfLap(long number) {
        return laps.computeIfAbsent(number, lap -> sizesFor(design, lap));
    }

    /** A design that only stores the tags of swapped-out pages gets only the machines whose run fills swap. */
    private static List<StressSize> sizesFor(Design design, long lap) {
        return StressSize.ofLap(lap).stream()
                .filter(size -> design.skipReason(size.preset().bounds()) == null)
                .filter(size -> size.fillsSwap() || !design.onlyStoresSwapTags())
                .toList();
    }
}
