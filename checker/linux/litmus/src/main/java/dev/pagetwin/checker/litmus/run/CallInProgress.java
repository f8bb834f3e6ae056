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

/** A call that runs on the model, one {@link PlanMove} at a time, with what is left of its {@link Plan}. */
public final class CallInProgress {
    private final KernelChoices kernelChoices;

    private final List<Op> operations = new ArrayList<>();
    private Plan remainingPlan;

    public CallInProgress(Plan plan, KernelChoices kernelChoices) {
        this.remainingPlan = plan;
        this.kernelChoices = kernelChoices;
    }

    /**
     * Outside a test, where no {@code setup} line has chosen sizes, faults allocate the largest order of
     * {@code bounds}.
     */
    public static CallInProgress forBounds(Bounds bounds, Call call, KernelChoices kernelChoices) {
        FolioSizes sizes = new FolioSizes(bounds.order(), /* smaller= */ false, /* pmd= */ false);
        return new CallInProgress(new CallPlans(sizes, /* shownGranules= */ List.of(0)).of(call), kernelChoices);
    }

    /** Empty if the call must wait, or if its next operation is rejected. */
    public List<PlanMove> possibleMoves(Machine m) {
        return remainingPlan.nextMoves(m, kernelChoices).stream()
                .filter(move -> !move.isWaiting())
                .toList();
    }

    public void makeMove(PlanMove move, LiveRun run) {
        advancePlan(move);
        Op op = move.op();
        if (op == null) {
            // On a large machine the run does not compare states after each operation, so do that at a call's end.
            run.checkStateIfSkipped();
        } else {
            attemptMapWithoutTagStorage(op, run);
            run.take(op);
        }
    }

    private void advancePlan(PlanMove move) {
        remainingPlan = move.remainingPlan();
        Op op = move.op();
        if (op != null) {
            operations.add(op);
        }
    }

    /**
     * A real fault first tries to map a page that lacks tag storage. The plan omits that, since the specification
     * rejects it. We make the attempt, to catch an implementation that wrongly accepts it.
     */
    private static void attemptMapWithoutTagStorage(Op next, LiveRun run) {
        if (next instanceof Storage.Reserve reserve) {
            run.take(new Storage.Map(reserve.mm(), reserve.va()));
        } else if (next instanceof Storage.Evacuate evacuate) {
            run.take(new Storage.Map(evacuate.mm(), evacuate.va()));
        }
    }

    /**
     * Always takes the first possible move. Returns the last, unmade one, which ends the call or is unsupported. Null
     * if the call has no possible move, or the run is over.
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

    public List<Op> operationsSoFar() {
        return Collections.unmodifiableList(operations);
    }
}
