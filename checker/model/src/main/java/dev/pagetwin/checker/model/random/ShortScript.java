package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.model.random.generate.Generator;
import dev.pagetwin.checker.model.random.generate.ShortRun;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.op.Op;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The recipe for one short random run, which takes the same steps each time.
 *
 * @param original the steps to vary, if any; a supplier, because an earlier run must be repeated to learn them
 */
public record ShortScript(
        Supplier<Generator> generator, Supplier<List<Op>> original, long seed, boolean testsRejections)
        implements Consumer<LiveRun> {
    @Override
    public void accept(LiveRun run) {
        takeSteps(run).takeCleanupSteps();
    }

    /** Returns the steps without the cleanup. The script was checked when it first ran, so this skips checks. */
    List<Op> repeatOn(LiveRun run) {
        // Both settings change "run" itself. The second in effect turns off the comparison of whole states.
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
