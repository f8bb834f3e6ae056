package dev.pagetwin.checker.model.twin.cleanup;

import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.catalog.Teardown;
import java.util.ArrayList;
import java.util.List;

/** Reports that the {@link Cleanup} has left work undone. */
final class UnfinishedCleanup {
    private UnfinishedCleanup() {}

    /**
     * Throws if a task of the cleanup was not done, which is a bug in pagetwin. There are two excuses: the run has
     * ended early, or the user has forbidden an operation that the cleanup wanted.
     *
     * @param task completes the message "the cleanup of a run cannot ..."
     */
    static void requireDone(LiveRun run, boolean isDone, String task) {
        if (!isDone && !run.isOver() && !run.wasRestricted()) {
            throw new IllegalStateException("the cleanup of a run cannot " + task + " after step "
                    + run.ops().size() + ", in " + run.machine().bounds() + "; left: "
                    + String.join(", ", listLeftOver(run.machine()))
                    + ". A step is missing in KernelGoals or Teardown");
        }
    }

    /** Names the calls, pages and slots that a cleanup would still have to finish or free. */
    static List<String> listLeftOver(Machine m) {
        List<String> left = new ArrayList<>(Finishing.unfinished(m));
        left.addAll(Teardown.allocated(m));
        return left;
    }
}
