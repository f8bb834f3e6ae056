package dev.pagetwin.checker.model.twin.cleanup;

import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.op.Op;

/** Makes whole system calls for the {@link Cleanup}: the first step, and then all that follow. */
final class WholeCallRunner {
    static final int ONE_PAGE = 1;

    private final LiveRun run;
    private final KernelGoals goals;

    WholeCallRunner(LiveRun run, KernelGoals goals) {
        this.run = run;
        this.goals = goals;
    }

    /** Takes the first step if it is enabled, and finishes all calls. Returns whether that step succeeded. */
    boolean runToEnd(Op first) {
        boolean began = run.takeIfEnabled(first);
        finishAll();
        return began;
    }

    /** Finishes every call and unlocks every folio, but leaves a swapoff running. */
    void finishAll() {
        // takeStepsOf() stops at a step that returns an error, while other calls may still be unfinished.
        boolean finished = false;
        while (!finished && !run.isOver()) {
            finished = run.takeStepsOf(goals.finishAllWork());
        }
    }
}
