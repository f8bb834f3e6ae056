package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.model.random.generate.RandomNumbers;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.preset.Preset;

/** Chooses a run's CPU model: a break-before-make level of the design's, with or without hardware dirty bits. */
record CpuChooser(Design design, boolean varies) {
    /** Most races need a CPU that manages the dirty bit in hardware, so only one run in so many gets another. */
    private static final int SOFTWARE_DIRTY_ONE_IN = 4;

    Preset onRandomCpu(Preset preset, RandomNumbers random) {
        if (!varies || !preset.runsOnAnyCpu()) {
            return preset;
        }
        Cpu supported = random.pick(design.cpus());
        boolean managesDirty = !random.oneIn(SOFTWARE_DIRTY_ONE_IN);
        return preset.withCpu(new Cpu(supported.bbmLevel(), managesDirty));
    }
}
