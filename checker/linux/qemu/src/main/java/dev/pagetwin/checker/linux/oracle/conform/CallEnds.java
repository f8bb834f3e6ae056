package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.linux.oracle.conform.WorkloadModel.State;
import dev.pagetwin.checker.litmus.plan.Plan;
import dev.pagetwin.checker.litmus.plan.PlanLimit;
import dev.pagetwin.checker.litmus.plan.PlanMove;
import dev.pagetwin.checker.litmus.plan.Remark;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.shmem.Shmem;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Finds all states in which the model may end a system call. {@link CallComparer} then checks that Linux has ended in
 * one of them.
 *
 * <p>A call becomes a {@link Plan}, a sequence of the specification's operations. A plan branches where the kernel's
 * policy has a choice, such as which pages reclaim takes. This class follows every path through the plan.
 *
 * <p>For each end state, it also finds the {@link SureArrows}: what happens to the pages on every path to that state.
 */
final class CallEnds {
    /** A point within a call: a state, and the rest of the plan. */
    private record Point(State state, Plan rest) {}

    private final WorkloadModel model;

    private final Map<State, SureArrows> arrowsByEndState = new LinkedHashMap<>();
    private final Map<Point, SureArrows> arrowsByVisitedPoint = new HashMap<>();

    private final Set<String> missingFeatures = new TreeSet<>();
    private final Set<PlanLimit> limitsMet = EnumSet.noneOf(PlanLimit.class);

    private CallEnds(WorkloadModel model) {
        this.model = model;
    }

    /** Makes a call in each of these states, and returns all ways in which it may end. */
    static CallEnds of(WorkloadModel model, Set<State> states, Call call) {
        CallEnds ends = new CallEnds(model);
        Plan plan = model.planOf(call);
        for (State state : states) {
            ends.followAllPaths(new Point(state, plan), SureArrows.NONE);
        }
        return ends;
    }

    /** The states in which the call may end. */
    Set<State> states() {
        return arrowsByEndState.keySet();
    }

    /** The features that some path needed, but that the model lacks. Those paths have no end state. */
    Set<String> missingFeatures() {
        return missingFeatures;
    }

    /** The known shortcomings of the model that any path has run into. */
    Set<PlanLimit> limitsMet() {
        return limitsMet;
    }

    /** The arrows that the call has taken, whichever of these end states it has ended in. */
    SureArrows arrowsSureForAll(Set<State> states) {
        return states.stream()
                .map(state -> arrowsByEndState.getOrDefault(state, SureArrows.NONE))
                .reduce(SureArrows::commonWith)
                .orElse(SureArrows.NONE);
    }

    /** Follows every path from a point to the end of the call, depth first. */
    private void followAllPaths(Point point, SureArrows onThisPath) {
        // With Linux's usual policy a plan hardly branches, so remembering points would cost more than it saves.
        if (!model.workload().allowsEveryPolicy()) {
            followMoves(point, onThisPath);
            return;
        }
        // Go on from a visited point only if this path shows that an arrow is not sure after all.
        SureArrows onEarlierPaths = arrowsByVisitedPoint.get(point);
        if (onEarlierPaths == null || !onThisPath.containsAll(onEarlierPaths)) {
            SureArrows onAllPaths = onEarlierPaths == null ? onThisPath : onEarlierPaths.commonWith(onThisPath);
            arrowsByVisitedPoint.put(point, onAllPaths);
            followMoves(point, onAllPaths);
        }
    }

    /** Tries each possible next move of the plan. A move either applies an operation, or ends its path. */
    private void followMoves(Point point, SureArrows arrows) {
        for (PlanMove move : model.nextMoves(point.state(), point.rest())) {
            recordLimits(move);
            Op op = move.op();
            if (op != null) {
                applyAndContinue(point.state(), op, move.remainingPlan(), arrows);
            } else {
                endPath(point.state(), move, arrows);
            }
        }
    }

    private void applyAndContinue(State before, Op op, Plan rest, SureArrows arrows) {
        KernelWorkload workload = model.workload();
        boolean hasLargeFolios = workload.start().setup().has(Arg.ORDER);
        if (op instanceof Shmem.Add && hasLargeFolios) {
            missingFeatures.add("large shmem folios");
            return;
        }
        State after = model.applyOperation(before, op);
        SureArrows arrowsAfter =
                workload.recordsArrows() ? arrows.plus(model.arrowsBetween(before, after), op) : arrows;
        followAllPaths(new Point(after, rest), arrowsAfter);
    }

    private void endPath(State state, PlanMove move, SureArrows arrows) {
        if (move.isUnsupported()) {
            // The plan leaves remarks on a move. The last remark says what the model lacks.
            missingFeatures.add(move.remarks().getLast().value());
            return;
        }
        // A call that waits for a lock, or has left work half done, is stuck. Its state is no end state, since it could
        // be mistaken for that of a call without effect.
        boolean isStuck =
                move.isWaiting() || !Finishing.unfinished(state.machine()).isEmpty();
        if (!isStuck) {
            arrowsByEndState.merge(state, arrows, SureArrows::commonWith);
        }
    }

    private void recordLimits(PlanMove move) {
        for (Remark remark : move.remarks()) {
            PlanLimit limit = remark.limit();
            if (limit != null) {
                limitsMet.add(limit);
            }
        }
    }
}
