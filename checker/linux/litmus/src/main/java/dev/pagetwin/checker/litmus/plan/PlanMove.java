package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DO_NOTHING;
import static dev.pagetwin.checker.litmus.plan.Plans.WAIT;

import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One possible next move of a {@link Plan}: at most one operation, and the plan that remains after it.
 *
 * @param remarks what the call has shown since its last operation
 * @param op an enabled operation, or null if the call has ended or is waiting
 * @param remainingPlan the plan after the operation
 */
public record PlanMove(List<Remark> remarks, @Nullable Op op, Plan remainingPlan) {
    /** Whether the call must wait for another task, for example to release a lock or to finish a migration. */
    public boolean isWaiting() {
        return op == null && remainingPlan == WAIT;
    }

    /** Whether the call has come to something that the model cannot express. */
    public boolean isUnsupported() {
        return remarks.stream().anyMatch(remark -> remark.kind() == Remark.Kind.LACKS);
    }

    /** Whether this part of a plan is complete, so that the next part begins. */
    boolean completesPart() {
        return op == null && remainingPlan == DO_NOTHING;
    }

    /** Returns this move with earlier remarks put in front of its own. */
    PlanMove withEarlierRemarks(List<Remark> earlier) {
        if (earlier.isEmpty()) {
            return this;
        }
        List<Remark> joined = new ArrayList<>(earlier);
        joined.addAll(remarks);
        return new PlanMove(joined, op, remainingPlan);
    }
}
