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
 * The model of the kernel, set up for one {@link KernelWorkload} (a set of system calls to compare with Linux). This
 * class applies single operations to states of the model, and reads the pages of a state. {@link CallEnds} builds whole
 * system calls from these operations.
 *
 * <p>The specification does not say when PTEs form a contpte block. So in a workload with contpte, the reference
 * implementation runs alongside, and decides that.
 */
final class WorkloadModel {
    /**
     * A state of the model.
     *
     * @param machine the state of the specification
     * @param implementation a snapshot of the reference implementation; null without contpte
     */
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
     * The reference implementation. All states share it, so it is restored from a state's snapshot before each use.
     */
    private final Implementation implementation;

    /** The object inside {@link #implementation} that holds its state, for taking and restoring snapshots. */
    private final Kernel implementationState;

    /** The state before any call. */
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

    /** The plan of a system call: the sequence of operations that it is made of. */
    Plan planOf(Call call) {
        return plans.of(call);
    }

    /** The possible next steps of a plan. There are several where policy has a choice, as in what reclaim takes. */
    List<PlanMove> nextMoves(State state, Plan plan) {
        return plan.nextMoves(state.machine(), choices);
    }

    /** Applies an operation to the specification, and to the reference implementation if that runs too. */
    State applyOperation(State state, Op op) {
        Machine after = op.step(state.machine()).machine();
        if (!state.hasImplementation()) {
            return new State(after, /* implementation= */ null);
        }
        restoreImplementation(state);
        implementation.run(op);
        // A write to one page of a contpte block may make the block's other PTEs dirty too. Only the implementation
        // knows the blocks, so copy these dirty bits into the specification's state.
        return new State(implementation.withSpreadDirtyBits(after), implementationState.snapshot());
    }

    /** Puts the reference implementation into a state, if it runs in this workload. */
    private void restoreImplementation(State state) {
        Snapshot snapshot = state.implementation();
        if (snapshot != null) {
            implementationState.restore(snapshot);
        }
    }

    /** The changes of pages between two states, each as an arrow of the model's state diagrams. */
    List<Arrow> arrowsBetween(State before, State after) {
        return projection(before).arrowsTo(projection(after));
    }

    /** Reduces a state to what the state diagrams show. */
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
                // Null if the page is not mapped.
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
