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
import java.util.function.BiFunction;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A call that is being executed on the model, one operation at a time. It holds what is left of the call's
 * {@link Plan}, which lists the operations that Linux takes for the call. A <em>move</em> either takes the next
 * operation (a <em>step</em>), or has no operation and ends the call. The caller asks for the possible
 * {@link #possibleMoves}, and makes one of them with {@link #makeMove}, until the call returns. Litmus tests, step
 * files and the live web page all use this class.
 */
public final class CallInProgress {
    private final KernelChoices kernelChoices;
    private final List<Op> steps = new ArrayList<>();
    private Plan remainingPlan;

    public CallInProgress(Plan plan, KernelChoices kernelChoices) {
        this.remainingPlan = plan;
        this.kernelChoices = kernelChoices;
    }

    /**
     * A call on a machine that was not set up by a litmus test. Its faults take folios of the machine's largest size.
     */
    public static CallInProgress forBounds(Bounds bounds, Call call, KernelChoices kernelChoices) {
        FolioSizes sizes = new FolioSizes(bounds.order(), /* smaller= */ false, /* pmd= */ false);
        return new CallInProgress(new CallPlans(sizes, /* shownGranules= */ List.of(0)).of(call), kernelChoices);
    }

    /** The ways to go on from a state. There is none if the call waits, or one of its steps is not possible. */
    public List<PlanMove> possibleMoves(Machine m) {
        return remainingPlan.nextMoves(m, kernelChoices).stream()
                .filter(move -> !move.isWaiting())
                .toList();
    }

    /** Makes one of the {@link #possibleMoves} in a run. */
    public void makeMove(PlanMove move, LiveRun run) {
        Op op = advance(move);
        if (op == null) {
            // The call returns. A large run skips the state comparison after each step, so catch up on it now.
            run.checkStateIfSkipped();
            return;
        }
        // A real fault first tries to map the page, and only then finds that its tag storage is missing. A plan leaves
        // out that rejected step. It is added here, to catch a design that wrongly accepts it.
        if (op instanceof Storage.Reserve reserve) {
            run.take(new Storage.Map(reserve.mm(), reserve.va()));
        } else if (op instanceof Storage.Evacuate evacuate) {
            run.take(new Storage.Map(evacuate.mm(), evacuate.va()));
        }
        run.take(op);
    }

    /** Moves the plan past a move, and returns the move's operation, if any. Does not run that operation. */
    private @Nullable Op advance(PlanMove move) {
        remainingPlan = move.remainingPlan();
        Op op = move.op();
        if (op != null) {
            steps.add(op);
        }
        return op;
    }

    /**
     * Makes the rest of the call in a run, with nothing in between.
     *
     * @return the last move, in which the call returns or needs something that the model lacks. Null if the call cannot
     *     go on, or the run is over
     */
    public @Nullable PlanMove finishIn(LiveRun run) {
        return finish(run.machine(), (move, before) -> {
            makeMove(move, run);
            return run.isOver() ? null : run.machine();
        });
    }

    /** Like {@link #finishIn}, on the specification alone. */
    public @Nullable PlanMove finishFrom(Machine start) {
        return finish(start, (move, before) -> {
            Op op = advance(move);
            return op == null ? before : op.apply(before).machine();
        });
    }

    /**
     * Makes the first possible move again and again.
     *
     * @param stateAfter makes a move, and returns the new state, or null to stop
     */
    private @Nullable PlanMove finish(Machine start, BiFunction<PlanMove, Machine, @Nullable Machine> stateAfter) {
        Machine state = start;
        while (state != null) {
            PlanMove move = possibleMoves(state).stream().findFirst().orElse(null);
            if (move == null || move.op() == null || move.isUnsupported()) {
                return move;
            }
            state = stateAfter.apply(move, state);
        }
        return null;
    }

    /** The steps of the plan that have been taken. */
    public List<Op> steps() {
        return Collections.unmodifiableList(steps);
    }
}
