package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.model.random.generate.Generator;
import dev.pagetwin.checker.model.random.generate.ShortRun;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.op.Op;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The script of a {@link ShortRun}. A later run can ask for its steps, to mutate them.
 *
 * @param original gives the steps that this run mutates; none for a run from boot
 */
public record ShortScript(
        Supplier<Generator> generator, Supplier<List<Op>> original, long seed, boolean testsRejections)
        implements Consumer<LiveRun> {
    @Override
    public void accept(LiveRun run) {
        takeSteps(run).takeCleanupSteps();
    }

    /**
     * Repeats this script up to its cleanup, only to learn its steps. The states are not compared, since the original
     * run has done that.
     */
    List<Op> repeatOn(LiveRun run) {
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
