package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.preset.Presets;

/** Computes how many steps a random search takes if the user gives no budget. */
final class DefaultStepBudget {
    /** Arch hooks in Java get this many steps for each preset that applies, but at least {@link #MIN_STEPS}. */
    private static final long STEPS_PER_PRESET = 1_100;

    private static final long MIN_STEPS = 120_000;

    /** A design in C has costlier steps. This covers one lap of stress runs. */
    private static final long STEPS_FOR_C = 100_000;

    /** A design that changes core mm has far more code to test than hooks have, and gets every stress run. */
    private static final long STEPS_FOR_CORE_MM = 600_000;

    private DefaultStepBudget() {}

    /** The exhaustive runs are spread over so many runs, which the default budget is sure to reach. */
    static int spanOfExhaustiveRuns(Design design) {
        if (design.stepCost() > 1) {
            return 400;
        }
        return design.hasOnlyArchHooks() ? 1_000 : 6_000;
    }

    static long stepsForRandomRuns(Design design) {
        boolean isWrittenInC = design.stepCost() > 1;
        if (isWrittenInC) {
            return STEPS_FOR_C;
        }
        int presets =
                DesignPresets.supportedBy(Presets.forRandomTests(), design).size();
        return design.hasOnlyArchHooks() ? Math.max(MIN_STEPS, STEPS_PER_PRESET * presets) : STEPS_FOR_CORE_MM;
    }
}
