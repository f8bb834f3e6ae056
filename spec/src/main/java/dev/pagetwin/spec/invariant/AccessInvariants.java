package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.GupWrite;
import dev.pagetwin.spec.op.access.Ldg;
import dev.pagetwin.spec.op.access.Load;
import dev.pagetwin.spec.op.access.Ptrace;
import dev.pagetwin.spec.state.AccessFlag;
import dev.pagetwin.spec.state.Content;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.function.ToIntFunction;

/** An access obeys the page table, and a load returns what was last stored. */
final class AccessInvariants {
    static final List<Invariant> ALL = List.of(
            // ContentInvariants check what a page contains, and this checks the value that a load returns.
            Invariant.named("LoadReturnsLastStore")
                    .says("The result of a load, a tag load or a tracer's read is the value last stored there.")
                    .onKernels(KernelCheck.READS)
                    .checkedOnSteps(AccessInvariants::checkLoad),

            // Copy-on-write relies on the permissions. Reclaim relies on the young and dirty flags.
            Invariant.named("AccessGoesThroughPte")
                    .says("An access needs a PTE that permits it, and a store leaves that PTE young and dirty.")
                    .onKernels(KernelCheck.NEEDS_STEPS)
                    .checkedOnSteps((step, checks) -> {
                        MemoryAccess access = MemoryAccess.of(step);
                        if (access != null) {
                            checks.expect(
                                    isPermitted(step.before(), access) && setsFlags(step, access),
                                    access.mm(),
                                    access.va());
                        }
                    }));

    private AccessInvariants() {}

    private static void checkLoad(TakenStep step, Checks checks) {
        switch (step.op()) {
            case Load load -> expectValue(step, load.mm(), load.va(), Content::data, checks);
            case Ldg load ->
                expectValue(step, load.mm(), load.va(), stored -> stored.tags().get(load.granule()), checks);
            case Ptrace.Peek load ->
                expectValue(step, load.mm(), load.va(), stored -> stored.tags().get(load.granule()), checks);
            default -> {}
        }
    }

    private static void expectValue(TakenStep step, MmId mm, Va va, ToIntFunction<Content> field, Checks checks) {
        Machine m = step.before();
        checks.expect(
                m.alive(mm)
                        && m.mm(mm).mapped(va) != null
                        && step.result() instanceof Result.Value read
                        && read.value() == field.applyAsInt(m.stored(mm, va)),
                mm,
                va);
    }

    private static boolean isPermitted(Machine m, MemoryAccess access) {
        Pte.Mapped entry = m.mm(access.mm()).mapped(access.va());
        return entry != null
                && !m.pteLocked(access.mm(), access.va())
                && (access.isStore() ? entry.prot().writable() : entry.prot().readable())
                && (entry.tagged() || !access.isTagAccess());
    }

    /**
     * Whether the access has left its PTE young, and also dirty if it is a store. Also true for an access that need not
     * set these flags.
     */
    private static boolean setsFlags(TakenStep step, MemoryAccess access) {
        Op op = step.op();
        // These two loads are the checker's way to look at memory. In the model they change nothing.
        boolean onlyObserves = op instanceof Load || op instanceof Ldg;
        // ptrace and GUP write through the kernel's own mapping, not through this PTE.
        boolean usesKernelMapping = op instanceof Ptrace.Poke || op instanceof GupWrite;
        // The entry is null for the zero page, whose flags are not modelled.
        Pte.Present entry = step.after().mm(access.mm()).present(access.va());
        if (onlyObserves || usesKernelMapping || entry == null) {
            return true;
        }
        return entry.age() == AccessFlag.YOUNG && (entry.dirty() || !access.isStore());
    }
}
