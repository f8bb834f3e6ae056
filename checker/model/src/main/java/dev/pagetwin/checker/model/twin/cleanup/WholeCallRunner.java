package dev.pagetwin.checker.model.twin.cleanup;

import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.op.Op;

/**
 * Makes whole system calls for the {@link Cleanup}, which reads back and frees all memory at the end of a test run. The
 * model splits a call into several steps: this class takes the first step, and then all that follow.
 */
final class WholeCallRunner {
    /** The length of a range that is a single page. */
    static final int ONE_PAGE = 1;

    private final LiveRun run;
    /** Finds the steps for a task such as "finish all calls" or "swap this page out". */
    private final KernelGoals goals;

    WholeCallRunner(LiveRun run, KernelGoals goals) {
        this.run = run;
        this.goals = goals;
    }

    /** Takes the first step of a call if it is enabled, and finishes all calls. Returns whether that step succeeded. */
    boolean runToEnd(Op first) {
        boolean began = run.takeIfEnabled(first);
        finishAll();
        return began;
    }

    /** Finishes every call and unlocks every folio. A running swapoff is left running. */
    void finishAll() {
        // takeStepsOf() stops at a step that returns an error. Other calls may still be unfinished then, so repeat.
        boolean finished = false;
        while (!finished && !run.isOver()) {
            finished = run.takeStepsOf(goals.finishAllWork());
        }
    }
}
