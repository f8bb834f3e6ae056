package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.linux.oracle.conform.WorkloadModel.State;
import dev.pagetwin.checker.litmus.plan.Plan;
import dev.pagetwin.checker.litmus.plan.PlanLimit;
import dev.pagetwin.checker.litmus.plan.PlanMove;
import dev.pagetwin.checker.litmus.plan.Remark;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.model.report.diagram.Arrow;
import dev.pagetwin.checker.model.report.diagram.Sighting;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.shmem.Shmem;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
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
 * <p>On the way it collects <i>arrows</i>: the changes of a page's state, as drawn in the model's state diagrams. Each
 * is stored as a {@link Sighting}. An arrow is <i>sure</i> for a state if every path to that state takes it. For
 * example, if one path takes the arrows X and Y and another takes X and Z, only X is sure. If Linux ends in that state,
 * it must have taken X too.
 */
final class CallEnds {
    /** A point within a call: a state, and the rest of the plan. */
    private record Point(State state, Plan rest) {}

    private final WorkloadModel model;

    /** Each end state, with the arrows that all paths to it have taken. */
    private final Map<State, Set<Sighting>> sureArrowsByEndState = new LinkedHashMap<>();

    /** Each visited point, with the arrows that all paths to it so far have taken. */
    private final Map<Point, Set<Sighting>> sureArrowsByPoint = new HashMap<>();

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
            ends.followAllPaths(new Point(state, plan), /* arrows= */ Set.of());
        }
        return ends;
    }

    /** The states in which the call may end. */
    Set<State> states() {
        return sureArrowsByEndState.keySet();
    }

    /** The features that the model lacks, and for want of which some paths had to stop. */
    Set<String> missingFeatures() {
        return missingFeatures;
    }

    /** The known shortcomings of the model that any path has run into. */
    Set<PlanLimit> limitsMet() {
        return limitsMet;
    }

    /** The arrows that are sure for every one of these end states. */
    Set<Sighting> arrowsSureForAll(Set<State> states) {
        return states.stream()
                .map(state -> sureArrowsByEndState.getOrDefault(state, Set.of()))
                .reduce(CallEnds::intersection)
                .orElse(Set.of());
    }

    /**
     * Follows every path from a point to the end of the call, depth first.
     *
     * @param arrows the arrows that this path has taken so far
     */
    private void followAllPaths(Point point, Set<Sighting> arrows) {
        Set<Sighting> sure = arrows;
        // Remember visited points only if every policy is allowed. With Linux's usual policy a plan hardly branches, so
        // that would cost more than it saves.
        if (model.workload().allowsEveryPolicy()) {
            Set<Sighting> known = sureArrowsByPoint.get(point);
            if (known != null && arrows.containsAll(known)) {
                // This path has taken every arrow that is sure at this point, so a second visit would change nothing.
                return;
            }
            sure = known == null ? arrows : intersection(known, arrows);
            sureArrowsByPoint.put(point, sure);
        }
        for (PlanMove move : model.nextMoves(point.state(), point.rest())) {
            followMove(point.state(), move, sure);
        }
    }

    /** Takes one possible next step of the plan. The step either applies an operation, or ends this path. */
    private void followMove(State state, PlanMove move, Set<Sighting> sure) {
        recordLimits(move);
        KernelWorkload workload = model.workload();
        Op op = move.op();
        boolean hasLargeFolios = workload.start().setup().has(Arg.ORDER);
        if (op instanceof Shmem.Add && hasLargeFolios) {
            missingFeatures.add("large shmem folios");
        } else if (op != null) {
            State after = model.applyOperation(state, op);
            Set<Sighting> arrowsAfter = workload.recordsArrows() ? withArrows(sure, state, op, after) : sure;
            followAllPaths(new Point(after, move.remainingPlan()), arrowsAfter);
        } else if (move.isUnsupported()) {
            // The plan leaves remarks on a move. The last remark says what the model lacks.
            missingFeatures.add(move.remarks().get(move.remarks().size() - 1).value());
        } else if (!move.isWaiting() && Finishing.unfinished(state.machine()).isEmpty()) {
            // The call is complete: it waits for nothing, and has left no work half done. A stuck call is not
            // recorded, since it could be mistaken for a call that had no effect.
            sureArrowsByEndState.merge(state, sure, CallEnds::intersection);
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

    /**
     * Adds the arrows of one operation to the earlier ones. Each arrow is recorded twice, with and without the
     * operation's name. If two paths take an arrow by different operations, the entry without a name is still sure.
     */
    private Set<Sighting> withArrows(Set<Sighting> earlier, State before, Op op, State after) {
        Set<Sighting> arrows = new HashSet<>(earlier);
        for (Arrow arrow : model.arrowsBetween(before, after)) {
            arrows.add(new Sighting(arrow, Sighting.ANY));
            arrows.add(new Sighting(arrow, Ops.kindOf(op).name()));
        }
        return arrows;
    }

    private static Set<Sighting> intersection(Set<Sighting> first, Set<Sighting> second) {
        Set<Sighting> inBoth = new HashSet<>(first);
        inBoth.retainAll(second);
        return inBoth;
    }
}
