package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.MmId;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A {@link ShrinkPass} that makes three edits at once: it changes an argument, replaces one id (a process,
 * address, frame or slot) by another, and removes a step. For example, a needless fork with copy-on-write moves the
 * failure to another page or into the child. No single edit removes that fork and keeps the failure.
 *
 * <p>Each method makes one of the edits in every way, and hands the result to the next. Each method returns whether
 * {@link BestRun} accepted a candidate.
 */
final class CombinedEditsPass {
    private final ArgumentPasses values;

    CombinedEditsPass(ArgumentPasses values) {
        this.values = values;
    }

    boolean run(BestRun best) {
        boolean accepted = false;
        for (int i = 0; i < best.size() && best.isShort(); i++) {
            for (OpKind.Arg arg : ArgumentPasses.argumentsOfStep(best, i)) {
                if (!SimplicityRanking.isId(arg)) {
                    accepted |= tryEachValue(best, i, arg);
                }
            }
        }
        return accepted;
    }

    private boolean tryEachValue(BestRun best, int place, OpKind.Arg arg) {
        boolean accepted = false;
        for (@Nullable Object value : values.alternatives(best, place, arg)) {
            if (ArgumentPasses.stepHasArgument(best, place, arg)) {
                Op op = StepEdits.with(best.ops().get(place), arg, value);
                accepted |= tryEachMerge(best, StepEdits.with(best.ops(), place, op));
            }
        }
        return accepted;
    }

    private static boolean tryEachMerge(BestRun best, List<Op> edited) {
        boolean accepted = tryEachRemoval(best, edited);
        List<Id> ids = StepEdits.idsUsedBy(edited);
        for (Id from : ids) {
            for (Id to : ids) {
                if (!from.equals(to) && from.getClass() == to.getClass()) {
                    accepted |= tryEachRemoval(best, StepEdits.withIdReplaced(edited, from, to));
                }
            }
        }
        return accepted;
    }

    /**
     * Tries the steps as they are, and without each one. Also tries exchanging two processes after the removed step.
     */
    private static boolean tryEachRemoval(BestRun best, List<Op> edited) {
        boolean accepted = best.offer(edited);
        List<Id> mms = StepEdits.idsUsedBy(edited).stream()
                .filter(MmId.class::isInstance)
                .toList();
        for (int i = 0; i < edited.size() && !best.isOutOfBudget(); i++) {
            List<Op> before = edited.subList(0, i);
            List<Op> after = edited.subList(i + 1, edited.size());
            accepted |= best.offer(joined(before, after));
            for (int mm = 1; mm < mms.size(); mm++) {
                accepted |= best.offer(joined(before, StepEdits.withIdsExchanged(after, mms.get(0), mms.get(mm))));
            }
        }
        return accepted;
    }

    private static List<Op> joined(List<Op> before, List<Op> after) {
        List<Op> ops = new ArrayList<>(before);
        ops.addAll(after);
        return ops;
    }
}
