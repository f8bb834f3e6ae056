package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.litmus.plan.CallPlans;
import dev.pagetwin.checker.litmus.plan.KernelChoices;
import dev.pagetwin.checker.litmus.plan.Plan;
import dev.pagetwin.checker.litmus.plan.PlanMove;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.report.diagram.Arrow;
import dev.pagetwin.checker.model.report.diagram.Projection;
import dev.pagetwin.checker.model.script.page.ModelPages;
import dev.pagetwin.checker.model.script.page.PageSummary;
import dev.pagetwin.checker.model.script.page.PageSummary.Flag;
import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The model, set up for one workload. The specification does not say when PTEs form a contpte block, so with contpte
 * the reference implementation runs alongside, and decides that.
 */
final class WorkloadModel {
    /** {@code implementation} is null without contpte. */
    record State(Machine machine, @Nullable Snapshot implementation) {
        boolean hasImplementation() {
            return implementation != null;
        }
    }

    /** A state lacks {@code VM_LOCKONFAULT}, so the flag may have each value that an mlock of the workload gives it. */
    private record WorkloadChoices(KernelChoices policy, List<Boolean> lockOnFault) implements KernelChoices {
        @Override
        public List<Boolean> lockOnFaultValues(Machine m, MmId mm, Va va) {
            return lockOnFault;
        }

        @Override
        public boolean hasOperation(Op op) {
            return policy.hasOperation(op);
        }

        @Override
        public boolean triesEveryPolicy() {
            return policy.triesEveryPolicy();
        }

        @Override
        public boolean followsLinux73() {
            return policy.followsLinux73();
        }

        @Override
        public boolean injectsFailure() {
            return policy.injectsFailure();
        }
    }

    private final KernelWorkload workload;

    private final List<Integer> comparedPages;

    private final CallPlans plans;

    private final KernelChoices choices;

    /** All states share it, so it is restored from a state's snapshot before each use. */
    private final Implementation implementation;

    private final Kernel implementationState;

    private final State bootState;

    WorkloadModel(KernelWorkload workload, KernelChoices usualChoices) {
        Bounds bounds = workload.bounds();
        this.workload = workload;
        this.comparedPages = workload.comparedPages();
        this.plans = workload.plans();
        // Even with every policy, only the operations that the kernel's release has are used.
        KernelChoices policy =
                workload.allowsEveryPolicy() ? KernelChoices.everyPolicy(usualChoices::hasOperation) : usualChoices;
        this.choices = new WorkloadChoices(policy, workload.lockOnFaultValues());
        this.implementationState = Designs.reference().boot(bounds);
        this.implementation = new Implementation(implementationState, bounds);
        boolean hasContpte = bounds.cont() > 0;
        this.bootState = new State(Machine.boot(bounds), hasContpte ? implementationState.snapshot() : null);
    }

    KernelWorkload workload() {
        return workload;
    }

    State bootState() {
        return bootState;
    }

    Plan planOf(Call call) {
        return plans.of(call);
    }

    List<PlanMove> nextMoves(State state, Plan plan) {
        return plan.nextMoves(state.machine(), choices);
    }

    State applyOperation(State state, Op op) {
        Machine after = op.step(state.machine()).machine();
        if (!state.hasImplementation()) {
            return new State(after, /* implementation= */ null);
        }
        restoreImplementation(state);
        implementation.run(op);
        // A write may dirty the other PTEs of a contpte block, and only the implementation knows the blocks.
        return new State(implementation.withSpreadDirtyBits(after), implementationState.snapshot());
    }

    private void restoreImplementation(State state) {
        Snapshot snapshot = state.implementation();
        if (snapshot != null) {
            implementationState.restore(snapshot);
        }
    }

    List<Arrow> arrowsBetween(State before, State after) {
        return projection(before).arrowsTo(projection(after));
    }

    private Projection projection(State state) {
        Machine machine = state.machine();
        restoreImplementation(state);
        return state.hasImplementation()
                ? Projection.of(machine, implementation.rawPtesByAddress(machine))
                : Projection.of(machine);
    }

    /** The pages that are compared with Linux, in the order of {@link KernelWorkload#addresses}. */
    List<PageSummary> pages(State state) {
        Machine machine = state.machine();
        restoreImplementation(state);
        List<PageSummary> pages = new ArrayList<>();
        for (MmId mm : machine.bounds().mmIds()) {
            for (int page : comparedPages) {
                Va va = Va.of(page);
                Pte.Present pte = machine.alive(mm) ? machine.mm(mm).present(va) : null;
                pages.add(ModelPages.pageAt(machine, mm, va)
                        .with(Flag.CONT, state.hasImplementation() && implementation.hasPteCont(mm, va))
                        .with(Flag.DIRTY_PTE, pte != null && pte.dirty())
                        .with(
                                Flag.DIRTY_FOLIO,
                                pte != null && machine.folio(pte.page()).dirty()));
            }
        }
        return pages;
    }
}
