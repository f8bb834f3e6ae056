package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
import dev.pagetwin.spec.op.Op;
import java.util.function.Predicate;

/** The one word of a step file that is no step. It completes the calls in progress. */
public final class Finish {
    public static final String WORD = "finish";

    private Finish() {}

    /**
     * Ends every call and all work on folios, as the cleanup does, and then a swapoff.
     *
     * @param release whether the kernel has an operation
     */
    public static void in(LiveRun run, Predicate<Op> release) {
        KernelGoals goals = new KernelGoals(run.machine().bounds(), release.and(run::allows));
        new Cleanup(run, goals).finishCalls();
        run.reach(goals.finishSwapoff());
    }
}
