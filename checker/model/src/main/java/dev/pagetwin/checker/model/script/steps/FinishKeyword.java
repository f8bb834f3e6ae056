package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
import dev.pagetwin.spec.op.Op;
import java.util.function.Predicate;

/**
 * The keyword {@code finish} of a step file. It is not an operation itself, but takes all the steps that are needed to
 * complete the calls in progress.
 */
public final class FinishKeyword {
    public static final String WORD = "finish";

    private FinishKeyword() {}

    /**
     * Completes every call and all work on folios in a run, and then a swapoff if one is under way.
     *
     * @param release tells which operations the modelled Linux release has
     */
    static void finishCallsIn(LiveRun run, Predicate<Op> release) {
        KernelGoals goals = new KernelGoals(run.machine().bounds(), release.and(run::allows));
        new Cleanup(run, goals).finishCalls();
        run.takeStepsOf(goals.finishSwapoff());
    }
}
