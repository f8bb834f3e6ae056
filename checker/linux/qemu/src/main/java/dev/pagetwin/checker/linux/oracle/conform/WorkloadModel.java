package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.litmus.plan.CallPlans;
import dev.pagetwin.checker.litmus.plan.KernelChoices;
import dev.pagetwin.checker.litmus.plan.Plan;
import dev.pagetwin.checker.litmus.plan.PlanLimit;
import dev.pagetwin.checker.litmus.plan.PlanMove;
import dev.pagetwin.checker.litmus.plan.Remark;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.report.diagram.Arrow;
import dev.pagetwin.checker.model.report.diagram.Projection;
import dev.pagetwin.checker.model.report.diagram.Sighting;
import dev.pagetwin.checker.model.script.page.AbstractPage;
import dev.pagetwin.checker.model.script.page.AbstractPage.Flag;
import dev.pagetwin.checker.model.script.page.ModelPages;
import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds all states in which the model may end a system call. {@link Conformance} then checks that Linux has ended in
 * one of them. The calls come from a {@link KernelWorkload}, which also sets the size of the model.
 *
 * <p>A call becomes a {@link Plan}, a sequence of the specification's operations. A plan branches where the kernel's
 * policy has a choice, such as which pages reclaim takes. {@link #possibleEndsOf} follows every path through the plan.
 *
 * <p>On the way it collects <i>arrows</i>: the changes of a page's state, as drawn in the model's state diagrams. Each
 * is stored as a {@link Sighting}, which also names the operation that has made the change. An arrow is <i>sure</i> for
 * a state if every path to that state takes the arrow. If Linux ends in that state, it must have taken the arrow too.
 *
 * <p>The specification does not say when PTEs form a contpte block. So in a workload with contpte, the reference
 * implementation runs alongside, and decides that.
 */
final class WorkloadModel {
    /**
     * A state of the model.
     *
     * @param machine the state of the specification
     * @param implementation the state of the reference implementation; null without contpte
     */
    record State(Machine machine, @Nullable Snapshot implementation) {}

    /**
     * The ways in which a call may end.
     *
     * @param sureArrowsByEndState each end state, with the arrows that are sure for it
     * @param missingFeatures the features that the model lacks, and for want of which some paths had to stop
     * @param limitsMet the known shortcomings of the model that any path has run into
     */
    record Ends(Map<State, Set<Sighting>> sureArrowsByEndState, Set<String> missingFeatures, Set<PlanLimit> limitsMet) {
        /** The arrows that are sure for every one of these end states. */
        Set<Sighting> arrowsSureForAll(Set<State> states) {
            return states.stream()
                    .map(state -> sureArrowsByEndState.getOrDefault(state, Set.of()))
                    .reduce(WorkloadModel::intersection)
                    .orElse(Set.of());
        }
    }

    /** A point within a call: a state, and the rest of the plan. */
    private record Point(State state, Plan rest) {}

    private final KernelWorkload workload;

    /** The virtual pages of each process whose state is compared with Linux. */
    private final List<Integer> comparedPages;

    /** Turns each call into its plan. */
    private final CallPlans plans;

    /**
     * Decides which branches of a plan are followed: all that any policy allows, or only the branches that Linux
     * usually takes.
     */
    private final KernelChoices choices;

    /**
     * The reference implementation. It is shared by all states, and restored from a state's snapshot before each use.
     */
    private final Kernel kernel;

    /** Runs operations on {@link #kernel}, and reads its PTEs. */
    private final Implementation reference;

    /** The state before any call. */
    private final State bootState;

    WorkloadModel(KernelWorkload workload, KernelChoices usualChoices) {
        Bounds bounds = workload.bounds();
        this.workload = workload;
        this.comparedPages = workload.comparedPages();
        this.plans = workload.plans();
        // Even with every policy, only the operations that the kernel's release has are used.
        this.choices =
                workload.allowsEveryPolicy() ? KernelChoices.everyPolicy(usualChoices::hasOperation) : usualChoices;
        this.kernel = Designs.reference().boot(bounds);
        this.reference = new Implementation(kernel, bounds);
        boolean hasContpte = bounds.cont() > 0;
        this.bootState = new State(Machine.boot(bounds), hasContpte ? kernel.snapshot() : null);
    }

    KernelWorkload workload() {
        return workload;
    }

    State bootState() {
        return bootState;
    }

    /** Makes a call in each of these states, and returns all ways in which it may end. */
    Ends possibleEndsOf(Set<State> states, Call call) {
        Ends ends = new Ends(new LinkedHashMap<>(), new TreeSet<>(), EnumSet.noneOf(PlanLimit.class));
        Map<Point, Set<Sighting>> sureArrowsByPoint = new HashMap<>();
        Plan plan = plans.of(call);
        for (State state : states) {
            followAllPaths(new Point(state, plan), /* arrows= */ Set.of(), sureArrowsByPoint, ends);
        }
        return ends;
    }

    /**
     * Follows every path from a point to the end of the call, depth first, and adds the results to {@code ends}.
     *
     * @param arrows the arrows that this path has taken so far
     * @param sureArrowsByPoint for each visited point, the arrows that all paths to it so far have taken
     */
    private void followAllPaths(
            Point point, Set<Sighting> arrows, Map<Point, Set<Sighting>> sureArrowsByPoint, Ends ends) {
        Set<Sighting> sure = arrows;
        // Remember visited points only if every policy is allowed. With Linux's usual policy a plan hardly branches, so
        // that would cost more than it saves.
        if (workload.allowsEveryPolicy()) {
            Set<Sighting> known = sureArrowsByPoint.get(point);
            if (known != null && arrows.containsAll(known)) {
                // This path has taken every arrow that is sure at this point, so a second visit would change nothing.
                return;
            }
            sure = known == null ? arrows : intersection(known, arrows);
            sureArrowsByPoint.put(point, sure);
        }
        State state = point.state();
        // A move is one possible next step of the plan. It either applies an operation, or ends this path.
        for (PlanMove move : point.rest().nextMoves(state.machine(), choices)) {
            addLimits(move, ends);
            Op op = move.op();
            boolean hasLargeFolios = workload.start().setup().has(Arg.ORDER);
            if (op instanceof Shmem.Add && hasLargeFolios) {
                ends.missingFeatures().add("large shmem folios");
            } else if (op != null) {
                State after = applyOperation(state, op);
                Set<Sighting> arrowsAfter = workload.recordsArrows() ? withArrows(sure, state, op, after) : sure;
                followAllPaths(new Point(after, move.remainingPlan()), arrowsAfter, sureArrowsByPoint, ends);
            } else if (move.isUnsupported()) {
                // The plan leaves remarks on a move. The last remark says what the model lacks.
                ends.missingFeatures()
                        .add(move.remarks().get(move.remarks().size() - 1).value());
            } else if (!move.isWaiting()
                    && Finishing.unfinished(state.machine()).isEmpty()) {
                // The call is complete: it waits for nothing, and has left no work half done. A stuck call is not
                // recorded, since it could be mistaken for a call that had no effect.
                ends.sureArrowsByEndState().merge(state, sure, WorkloadModel::intersection);
            }
        }
    }

    /** Records the known shortcomings of the model that a move has run into. */
    private static void addLimits(PlanMove move, Ends ends) {
        for (Remark remark : move.remarks()) {
            PlanLimit limit = remark.limit();
            if (limit != null) {
                ends.limitsMet().add(limit);
            }
        }
    }

    /** Applies an operation to the specification, and to the reference implementation if that runs too. */
    private State applyOperation(State state, Op op) {
        Machine after = op.step(state.machine()).machine();
        boolean hasImplementation = restoreImplementation(state);
        if (!hasImplementation) {
            return new State(after, /* implementation= */ null);
        }
        reference.run(op);
        // A write to one page of a contpte block may make the block's other PTEs dirty too. Only the implementation
        // knows the blocks, so copy these dirty bits into the specification's state.
        return new State(reference.withSpreadDirtyBits(after), kernel.snapshot());
    }

    /** Puts the reference implementation into a state. Returns false if it does not run in this workload. */
    private boolean restoreImplementation(State state) {
        Snapshot snapshot = state.implementation();
        if (snapshot != null) {
            kernel.restore(snapshot);
        }
        return snapshot != null;
    }

    /**
     * Adds the arrows of one operation to the earlier ones. Each arrow is recorded twice, with and without the
     * operation's name. If two paths take an arrow by different operations, the entry without a name is still sure.
     */
    private Set<Sighting> withArrows(Set<Sighting> earlier, State before, Op op, State after) {
        Set<Sighting> arrows = new HashSet<>(earlier);
        for (Arrow arrow : projection(before).arrowsTo(projection(after))) {
            arrows.add(new Sighting(arrow, Sighting.ANY));
            arrows.add(new Sighting(arrow, Ops.kindOf(op).name()));
        }
        return arrows;
    }

    /** Reduces a state to what the state diagrams show. */
    private Projection projection(State state) {
        Machine machine = state.machine();
        boolean hasImplementation = restoreImplementation(state);
        return hasImplementation ? Projection.of(machine, reference.rawPtesByAddress(machine)) : Projection.of(machine);
    }

    private static Set<Sighting> intersection(Set<Sighting> first, Set<Sighting> second) {
        Set<Sighting> inBoth = new HashSet<>(first);
        inBoth.retainAll(second);
        return inBoth;
    }

    /** The pages that are compared with Linux, in the order of {@link KernelWorkload#addresses}. */
    List<AbstractPage> pages(State state) {
        Machine machine = state.machine();
        boolean hasImplementation = restoreImplementation(state);
        List<AbstractPage> pages = new ArrayList<>();
        for (MmId mm : machine.bounds().mmIds()) {
            for (int page : comparedPages) {
                Va va = Va.of(page);
                // Null if the page is not mapped.
                Pte.Present pte = machine.alive(mm) ? machine.mm(mm).present(va) : null;
                pages.add(ModelPages.pageAt(machine, mm, va)
                        .with(Flag.CONT, hasImplementation && reference.isFolded(mm, va))
                        .with(Flag.DIRTY_PTE, pte != null && pte.dirty())
                        .with(
                                Flag.DIRTY_FOLIO,
                                pte != null && machine.folio(pte.page()).dirty()));
            }
        }
        return pages;
    }
}
