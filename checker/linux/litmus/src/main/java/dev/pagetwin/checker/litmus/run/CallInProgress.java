package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.plan.CallPlans;
import dev.pagetwin.checker.litmus.plan.FolioSizes;
import dev.pagetwin.checker.litmus.plan.KernelChoices;
import dev.pagetwin.checker.litmus.plan.Plan;
import dev.pagetwin.checker.litmus.plan.PlanMove;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.tagstorage.Storage;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A system call or memory access that is being executed on the model, one operation at a time.
 *
 * <p>The call's {@link Plan} lists the operations of the specification that Linux runs for it, and this class holds
 * what is left of that plan. A {@link PlanMove} is one way to go on: it either runs an operation, or has no operation
 * and ends the call. The user of this class asks for the {@link #possibleMoves}, and makes one of them with {@link
 * #makeMove}, until the call has ended. The operations run on a {@link LiveRun}, which compares the implementation with
 * the specification.
 */
public final class CallInProgress {
    /** Tells the plan which release and policy of Linux to follow. */
    private final KernelChoices kernelChoices;

    private final List<Op> operations = new ArrayList<>();
    private Plan remainingPlan;

    public CallInProgress(Plan plan, KernelChoices kernelChoices) {
        this.remainingPlan = plan;
        this.kernelChoices = kernelChoices;
    }

    /**
     * Begins a call outside a test, where no {@code setup} line has chosen the folio sizes. Its faults allocate folios
     * of the largest order that {@code bounds} allows.
     */
    public static CallInProgress forBounds(Bounds bounds, Call call, KernelChoices kernelChoices) {
        FolioSizes sizes = new FolioSizes(bounds.order(), /* smaller= */ false, /* pmd= */ false);
        return new CallInProgress(new CallPlans(sizes, /* shownGranules= */ List.of(0)).of(call), kernelChoices);
    }

    /** The moves that the call can make in a state. Empty if it must wait, or if its next operation is rejected. */
    public List<PlanMove> possibleMoves(Machine m) {
        return remainingPlan.nextMoves(m, kernelChoices).stream()
                .filter(move -> !move.isWaiting())
                .toList();
    }

    /** Makes one of the {@link #possibleMoves} in a run. */
    public void makeMove(PlanMove move, LiveRun run) {
        advancePlan(move);
        Op op = move.op();
        if (op == null) {
            // The call ends. On a large machine the run does not compare states after each operation, so do that now.
            run.checkStateIfSkipped();
        } else {
            attemptMapWithoutTagStorage(op, run);
            run.take(op);
        }
    }

    /** Moves the plan past a move. Does not run the move's operation. */
    private void advancePlan(PlanMove move) {
        remainingPlan = move.remainingPlan();
        Op op = move.op();
        if (op != null) {
            operations.add(op);
        }
    }

    /**
     * {@code Reserve} and {@code Evacuate} handle a fault on a tagged page that has no memory for its tags yet. A real
     * fault first tries to map the page, and only then finds that memory missing. The plan leaves out this attempt,
     * since the specification rejects it. We make it here, to catch an implementation that wrongly accepts it.
     */
    private static void attemptMapWithoutTagStorage(Op next, LiveRun run) {
        if (next instanceof Storage.Reserve reserve) {
            run.take(new Storage.Map(reserve.mm(), reserve.va()));
        } else if (next instanceof Storage.Evacuate evacuate) {
            run.take(new Storage.Map(evacuate.mm(), evacuate.va()));
        }
    }

    /**
     * Runs the rest of the call without interruption, and always takes the first possible move.
     *
     * @return the last move, which is not made: it either ends the call, or needs a feature that the model lacks. Null
     *     if the call does not get that far, because it has no possible move or the run is over
     */
    public @Nullable PlanMove finishIn(LiveRun run) {
        do {
            PlanMove move = firstPossibleMove(run.machine());
            if (move == null || move.op() == null || move.isUnsupported()) {
                return move;
            }
            makeMove(move, run);
        } while (!run.isOver());
        return null;
    }

    /** Like {@link #finishIn}, on the specification alone. */
    public @Nullable PlanMove finishOnSpecification(Machine start) {
        Machine state = start;
        while (true) {
            PlanMove move = firstPossibleMove(state);
            if (move == null) {
                return null;
            }
            Op op = move.op();
            if (op == null || move.isUnsupported()) {
                return move;
            }
            advancePlan(move);
            state = op.apply(state).machine();
        }
    }

    private @Nullable PlanMove firstPossibleMove(Machine m) {
        return possibleMoves(m).stream().findFirst().orElse(null);
    }

    /** The operations of the plan that have run so far. */
    public List<Op> operationsSoFar() {
        return Collections.unmodifiableList(operations);
    }
}
