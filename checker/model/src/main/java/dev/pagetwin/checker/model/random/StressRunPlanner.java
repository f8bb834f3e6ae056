package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.random.generate.RandomNumbers;
import dev.pagetwin.checker.model.random.generate.StressRun;
import dev.pagetwin.checker.model.random.generate.StressSize;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.preset.Preset;

record StressRunPlanner(Design design, Compare compare, StressLaps laps, CpuChooser cpuChooser) {
    PlannedRun plan(long index, long seed) {
        StressSize size = laps.sizeOfRun(index);
        // The first lap keeps each preset's own CPU model, which is the strictest.
        boolean isFirstLap = index < laps.runsPerLap();
        Preset preset = isFirstLap ? size.preset() : onRandomCpu(size.preset(), seed);
        Preset fittedToDesign = DesignPresets.withProfileOfDesign(preset, design);
        return new PlannedRun(
                PlannedRun.Origin.STRESS,
                design,
                compare,
                fittedToDesign,
                RunSchedule.MAX_LONG_RUN_STEPS,
                run -> new StressRun(size, run, RandomNumbers.of(seed)).run());
    }

    private Preset onRandomCpu(Preset preset, long seedOfSteps) {
        // Flipping the bits gives another seed, so that the choice of the CPU is independent of the steps.
        long seedOfCpu = ~seedOfSteps;
        return cpuChooser.onRandomCpu(preset, RandomNumbers.of(seedOfCpu));
    }
}
