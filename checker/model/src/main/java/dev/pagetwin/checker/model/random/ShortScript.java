package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.model.random.generate.Generator;
import dev.pagetwin.checker.model.random.generate.ShortRun;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.op.Op;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The recipe for one random run of a few dozen steps. Each time it is applied, it takes the same steps. A
 * {@link ShortRun} chooses the steps, and a {@link LiveRun} executes them on the specification and the implementation.
 *
 * @param generator gives the generator of random steps
 * @param original gives the steps that this run varies, such as those of an earlier run; an empty list for a run from
 *     boot. This is a supplier because the earlier run must be repeated to learn its steps
 * @param testsRejections whether the implementation must also show that it rejects the steps that the specification
 *     rejects
 */
public record ShortScript(
        Supplier<Generator> generator, Supplier<List<Op>> original, long seed, boolean testsRejections)
        implements Consumer<LiveRun> {
    @Override
    public void accept(LiveRun run) {
        takeSteps(run).takeCleanupSteps();
    }

    /**
     * Repeats this script without the cleanup steps at its end, and returns the steps, so that a later run can vary
     * them. The script was checked when it first ran, so the repetition saves time by skipping checks.
     */
    List<Op> repeatOn(LiveRun run) {
        // Both settings change "run" itself. The first skips the invariants while the implementation's state equals the
        // specification's. The second in effect turns off the comparison of whole states.
        takeSteps(run.skippingInvariantsWhileEqual().compareEvery(Integer.MAX_VALUE));
        return run.ops();
    }

    private ShortRun takeSteps(LiveRun run) {
        ShortRun shortRun = new ShortRun(generator.get(), run, seed, testsRejections);
        List<Op> steps = original.get();
        if (steps.isEmpty()) {
            shortRun.takeStepsFromBoot();
        } else {
            shortRun.varyOriginal(steps);
        }
        return shortRun;
    }
}
