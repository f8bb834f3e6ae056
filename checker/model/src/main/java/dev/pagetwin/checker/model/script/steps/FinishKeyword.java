package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
import dev.pagetwin.spec.op.Op;
import java.util.function.Predicate;

/** The keyword {@code finish} of a step file, which takes the steps that complete the calls in progress. */
public final class FinishKeyword {
    public static final String WORD = "finish";

    private FinishKeyword() {}

    /** {@code release} tells which operations the modelled Linux release has. */
    static void finishCallsIn(LiveRun run, Predicate<Op> release) {
        KernelGoals goals = new KernelGoals(run.machine().bounds(), release.and(run::allows));
        new Cleanup(run, goals).finishCalls();
        run.takeStepsOf(goals.finishSwapoff());
    }
}
