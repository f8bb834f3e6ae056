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

    /** An undone task is a bug in pagetwin, unless the run has ended early or the user has forbidden an operation. */
    static void requireDone(LiveRun run, boolean isDone, String task) {
        if (!isDone && !run.isOver() && !run.wasRestricted()) {
            throw new IllegalStateException("the cleanup of a run cannot " + task + " after step "
                    + run.ops().size() + ", in " + run.machine().bounds() + "; left: "
                    + String.join(", ", listLeftOver(run.machine()))
                    + ". A step is missing in KernelGoals or Teardown");
        }
    }

    static List<String> listLeftOver(Machine m) {
        List<String> left = new ArrayList<>(Finishing.unfinished(m));
        left.addAll(Teardown.allocated(m));
        return left;
    }
}
