package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.litmus.plan.CallPlans;
import dev.pagetwin.checker.litmus.plan.Choosing;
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
 * The model's side of a workload: the specification, and with contpte also the reference implementation, which decides
 * what is folded.
 */
final class WorkloadModel {
    /** @param implementation null without contpte */
    record State(Machine machine, @Nullable Snapshot implementation) {}

    /**
     * How a call may end.
     *
     * @param arrows for each state, the arrows that all ways to it have taken
     * @param lacking what the model lacks for the other ways
     * @param limits the limits that any way has met
     */
    record Ends(Map<State, Set<Sighting>> arrows, Set<String> lacking, Set<PlanLimit> limits) {
        /** The arrows that the call has taken, whichever of these states it has ended in. */
        Set<Sighting> surelyTaken(Set<State> states) {
            return states.stream()
                    .map(state -> arrows.getOrDefault(state, Set.of()))
                    .reduce(WorkloadModel::common)
                    .orElse(Set.of());
        }
    }

    /** A state within a call. */
    private record Point(State state, Plan rest) {}

    private final KernelWorkload workload;
    private final List<Integer> comparedPages;
    private final CallPlans plans;
    private final Choosing choices;
    private final Kernel kernel;
    private final Implementation reference;
    private final State boot;

    WorkloadModel(KernelWorkload workload, Choosing usual) {
        Bounds bounds = workload.bounds();
        this.workload = workload;
        this.comparedPages = workload.comparedPages();
        this.plans = workload.plans();
        this.choices = workload.everyPolicy() ? Choosing.everyPolicy(usual::takes) : usual;
        this.kernel = Designs.reference().boot(bounds);
        this.reference = new Implementation(kernel, bounds);
        this.boot = new State(Machine.boot(bounds), bounds.cont() > 0 ? kernel.snapshot() : null);
    }

    KernelWorkload workload() {
        return workload;
    }

    State boot() {
        return boot;
    }

    Ends after(Set<State> states, Call call) {
        Ends ends = new Ends(new LinkedHashMap<>(), new TreeSet<>(), EnumSet.noneOf(PlanLimit.class));
        Map<Point, Set<Sighting>> reached = new HashMap<>();
        Plan plan = plans.of(call);
        for (State state : states) {
            follow(new Point(state, plan), Set.of(), reached, ends);
        }
        return ends;
    }

    private void follow(Point point, Set<Sighting> arrows, Map<Point, Set<Sighting>> reached, Ends ends) {
        Set<Sighting> sure = arrows;
        // The usual policy hardly branches, so remembering its states would cost more than it saves.
        if (workload.everyPolicy()) {
            Set<Sighting> known = reached.get(point);
            if (known != null && arrows.containsAll(known)) {
                return;
            }
            sure = known == null ? arrows : common(known, arrows);
            reached.put(point, sure);
        }
        State state = point.state();
        for (PlanMove move : point.rest().next(state.machine(), choices)) {
            for (Remark remark : move.remarks()) {
                PlanLimit limit = remark.limit();
                if (limit != null) {
                    ends.limits().add(limit);
                }
            }
            Op op = move.op();
            if (op instanceof Shmem.Add && workload.start().setup().has(Arg.ORDER)) {
                ends.lacking().add("large shmem folios");
            } else if (op != null) {
                State after = step(state, op);
                follow(
                        new Point(after, move.rest()),
                        workload.recorded() ? withArrows(sure, state, op, after) : sure,
                        reached,
                        ends);
            } else if (move.leavesModel()) {
                ends.lacking().add(move.remarks().get(move.remarks().size() - 1).value());
            } else if (!move.waits() && Finishing.unfinished(state.machine()).isEmpty()) {
                // A call that is left half done must not pass for one that has changed nothing.
                ends.arrows().merge(state, sure, WorkloadModel::common);
            }
        }
    }

    private State step(State state, Op op) {
        Machine after = op.step(state.machine()).machine();
        if (!restoreImplementation(state)) {
            return new State(after, null);
        }
        reference.run(op);
        return new State(reference.adopted(after), kernel.snapshot());
    }

    /** Returns false if the state has no implementation. */
    private boolean restoreImplementation(State state) {
        Snapshot snapshot = state.implementation();
        if (snapshot != null) {
            kernel.restore(snapshot);
        }
        return snapshot != null;
    }

    private Set<Sighting> withArrows(Set<Sighting> earlier, State before, Op op, State after) {
        Set<Sighting> arrows = new HashSet<>(earlier);
        for (Arrow arrow : projection(before).arrowsTo(projection(after))) {
            arrows.add(new Sighting(arrow, Sighting.ANY));
            arrows.add(new Sighting(arrow, Ops.kindOf(op).name()));
        }
        return arrows;
    }

    private Projection projection(State state) {
        Machine m = state.machine();
        return restoreImplementation(state) ? Projection.of(m, reference.words(m)) : Projection.of(m);
    }

    private static Set<Sighting> common(Set<Sighting> first, Set<Sighting> second) {
        Set<Sighting> intersection = new HashSet<>(first);
        intersection.retainAll(second);
        return intersection;
    }

    /** The pages of {@link KernelWorkload#addresses}. */
    List<AbstractPage> pages(State state) {
        Machine m = state.machine();
        boolean folds = restoreImplementation(state);
        List<AbstractPage> pages = new ArrayList<>();
        for (MmId mm : m.bounds().mmIds()) {
            for (int page : comparedPages) {
                Va va = Va.of(page);
                Pte.Present pte = m.alive(mm) ? m.mm(mm).present(va) : null;
                pages.add(AbstractPage.of(m, mm, va)
                        .with(Flag.CONT, folds && reference.isFolded(mm, va))
                        .with(Flag.DIRTY_PTE, pte != null && pte.dirty())
                        .with(
                                Flag.DIRTY_FOLIO,
                                pte != null && m.folio(pte.page()).dirty()));
            }
        }
        return pages;
    }
}
