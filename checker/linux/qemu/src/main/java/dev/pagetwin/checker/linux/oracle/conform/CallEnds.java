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

/** Follows every path through a call's {@link Plan}, and finds each end state with its {@link SureArrows}. */
final class CallEnds {
    private record Point(State state, Plan rest) {}

    private final WorkloadModel model;

    private final Map<State, SureArrows> arrowsByEndState = new LinkedHashMap<>();
    private final Map<Point, SureArrows> arrowsByVisitedPoint = new HashMap<>();

    private final Set<String> missingFeatures = new TreeSet<>();
    private final Set<PlanLimit> limitsMet = EnumSet.noneOf(PlanLimit.class);

    private CallEnds(WorkloadModel model) {
        this.model = model;
    }

    static CallEnds of(WorkloadModel model, Set<State> states, Call call) {
        CallEnds ends = new CallEnds(model);
        Plan plan = model.planOf(call);
        for (State state : states) {
            ends.followAllPaths(new Point(state, plan), SureArrows.NONE);
        }
        return ends;
    }

    Set<State> states() {
        return arrowsByEndState.keySet();
    }

    /** A path that needs a feature that the model lacks has no end state. */
    Set<String> missingFeatures() {
        return missingFeatures;
    }

    Set<PlanLimit> limitsMet() {
        return limitsMet;
    }

    SureArrows arrowsSureForAll(Set<State> states) {
        return states.stream()
                .map(state -> arrowsByEndState.getOrDefault(state, SureArrows.NONE))
                .reduce(SureArrows::commonWith)
                .orElse(SureArrows.NONE);
    }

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
            // The last remark says what the model lacks.
            missingFeatures.add(move.remarks().getLast().value());
            return;
        }
        // A call that waits for a lock, or has left work half done, could be mistaken for one without effect.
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
