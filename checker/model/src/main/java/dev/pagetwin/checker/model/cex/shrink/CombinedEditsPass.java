package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.MmId;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Changes an argument, replaces an id and removes a step, all at once. Single edits are not always enough: removing a
 * needless fork loses the failure while later steps still name the child or a copied page.
 */
final class CombinedEditsPass {
    private final ArgumentPasses argumentPasses;

    CombinedEditsPass(ArgumentPasses argumentPasses) {
        this.argumentPasses = argumentPasses;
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

    private boolean tryEachValue(BestRun best, int stepIndex, OpKind.Arg arg) {
        boolean accepted = false;
        for (@Nullable Object value : argumentPasses.alternatives(best, stepIndex, arg)) {
            // An accepted run replaces the best run, so there may now be another step at this index.
            if (ArgumentPasses.stepHasArgument(best, stepIndex, arg)) {
                Op op = StepEdits.with(best.ops().get(stepIndex), arg, value);
                accepted |= tryEachIdReplacement(best, StepEdits.with(best.ops(), stepIndex, op));
            }
        }
        return accepted;
    }

    private static boolean tryEachIdReplacement(BestRun best, List<Op> edited) {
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
