package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.model.random.generate.RandomNumbers;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.preset.Preset;

/**
 * Chooses the CPU model of a random run: the break-before-make level of one of the design's CPUs, with or without a
 * hardware-managed dirty bit.
 *
 * @param varies whether runs may use another CPU model than their preset names
 */
record CpuChooser(Design design, boolean varies) {
    /** Most races need a CPU that manages the dirty bit in hardware, so only one run in so many gets another. */
    private static final int SOFTWARE_DIRTY_ONE_IN = 4;

    /** Returns the preset with a random CPU model, or unchanged if its CPU must not vary. */
    Preset onRandomCpu(Preset preset, RandomNumbers random) {
        if (!varies || !preset.runsOnAnyCpu()) {
            return preset;
        }
        Cpu supported = random.pick(design.cpus());
        boolean managesDirty = !random.oneIn(SOFTWARE_DIRTY_ONE_IN);
        return preset.withCpu(new Cpu(supported.bbmLevel(), managesDirty));
    }
}
