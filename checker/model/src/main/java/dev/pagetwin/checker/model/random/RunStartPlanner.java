package dev.pagetwin.checker.model.random;

import static dev.pagetwin.checker.model.random.RunSchedule.MAX_SHORT_STEPS;
import static dev.pagetwin.checker.model.random.RunSchedule.PRIME_STRIDE;

import dev.pagetwin.checker.model.random.generate.RandomNumbers;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.preset.Preset;
import java.util.List;

/** Chooses a run's {@link RunStart}, the variant of its machine, and its CPU model. */
record RunStartPlanner(Design design, Compare compare, CpuChooser cpuChooser) {
    /** {@code index} is the number of earlier runs that have used this list of starts. */
    PlannedRun plan(PlannedRun.Origin origin, List<RunStart> starts, long index, long seed) {
        // The complement keeps these choices independent of the run's steps.
        RandomNumbers choices = RandomNumbers.of(~seed);
        RunStart start = chooseStart(starts, index, choices);
        int variant = choices.nextInt(start.variants.size());
        Preset preset = cpuChooser.onRandomCpu(start.variants.get(variant), choices);
        ShortScript script = new ShortScript(() -> start.generator(variant), () -> start.ops, seed, testsRejections());
        return new PlannedRun(origin, design, compare, preset, start.ops.size() + MAX_SHORT_STEPS, script);
    }

    private RunStart chooseStart(List<RunStart> starts, long index, RandomNumbers random) {
        if (!design.onlyStoresSwapTags()) {
            return inRotation(starts, index);
        }
        // Such a design does little without swap. So every second run gets a start that swaps.
        return index % 2 == 1 ? randomStartThatSwaps(starts, random) : inRotation(starts, index / 2);
    }

    /** Neighbours in the list are similar, so the rotation jumps through it to get variety early. */
    private static RunStart inRotation(List<RunStart> starts, long index) {
        return starts.get((int) (index * PRIME_STRIDE % starts.size()));
    }

    /** Falls back to any start if none swaps. */
    private static RunStart randomStartThatSwaps(List<RunStart> starts, RandomNumbers random) {
        List<RunStart> swapping =
                starts.stream().filter(start -> start.swapsOut).toList();
        return random.pick(swapping.isEmpty() ? starts : swapping);
    }

    /** Only core mm rejects steps, so trying invalid ones is pointless for a design with only architecture hooks. */
    boolean testsRejections() {
        return !design.hasOnlyArchHooks();
    }
}
