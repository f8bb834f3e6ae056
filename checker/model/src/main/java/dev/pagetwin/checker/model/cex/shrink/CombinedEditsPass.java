package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.MmId;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Shrinks a failing run by making three edits at once:
 *
 * <ol>
 *   <li>{@link #tryEachValue} changes an argument that is not an id. An <em>id</em> names an object, such as a
 *       process or a frame.
 *   <li>{@link #tryEachIdReplacement} replaces one id by another.
 *   <li>{@link #tryEachRemoval} removes a step, and offers the result to {@link BestRun}.
 * </ol>
 *
 * <p>Each of these methods makes its edit in every possible way, and calls the next method on each result. Each returns
 * whether {@link BestRun} accepted a run as simpler and still failing.
 *
 * <p>Single edits are not always enough. Suppose that a run has a needless fork, and then fails in the child or on a
 * copied page. Removing the fork alone loses the failure, because the later steps still name that child or page.
 */
final class CombinedEditsPass {
    /** Supplies the values to try for an argument. */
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

    /** Tries the steps as they are, and then with each id replaced by each other id of the same type. */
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

    /**
     * Tries the steps as they are, and then with each step removed in turn. After a removal, it also tries to exchange
     * the first process with each other process in the later steps.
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
