package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DO_NOTHING;
import static dev.pagetwin.checker.litmus.plan.Plans.WAIT;

import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A possible next move of a {@link Plan}. {@code remarks} are what the call has shown since its last operation.
 * {@code op} is null if the call has ended or is waiting.
 */
public record PlanMove(List<Remark> remarks, @Nullable Op op, Plan remainingPlan) {
    public boolean isWaiting() {
        return op == null && remainingPlan == WAIT;
    }

    public boolean isUnsupported() {
        return remarks.stream().anyMatch(remark -> remark.kind() == Remark.Kind.LACKS);
    }

    /** Whether this part of a plan is complete, so that the next part begins. */
    boolean completesPart() {
        return op == null && remainingPlan == DO_NOTHING;
    }

    PlanMove withEarlierRemarks(List<Remark> earlier) {
        if (earlier.isEmpty()) {
            return this;
        }
        List<Remark> joined = new ArrayList<>(earlier);
        joined.addAll(remarks);
        return new PlanMove(joined, op, remainingPlan);
    }
}
