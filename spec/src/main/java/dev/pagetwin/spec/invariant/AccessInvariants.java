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

/**
 * Invariants of the steps that load or store: an access obeys the page table, and a load returns what was last stored.
 * {@code checks.expect(holds, mm, va)} records one check and its location.
 */
final class AccessInvariants {
    static final List<Invariant> ALL = List.of(
            // ProgramReadsItsData and ProgramReadsItsTags check what the page contains. This one checks the value
            // that the load returns.
            Invariant.named("LoadReturnsLastStore")
                    .says("The result of a load, a tag load or a tracer's read is the value last stored there.")
                    .onKernels(KernelCheck.READS)
                    .checkedOnSteps(AccessInvariants::checkLoad),

            // Copy-on-write relies on the permissions, and reclaim on the two flags.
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
        if (step.op() instanceof Load load) {
            expectValue(step, load.mm(), load.va(), Content::data, checks);
        } else if (step.op() instanceof Ldg load) {
            expectValue(step, load.mm(), load.va(), stored -> stored.tags().get(load.granule()), checks);
        } else if (step.op() instanceof Ptrace.Peek load) {
            expectValue(step, load.mm(), load.va(), stored -> stored.tags().get(load.granule()), checks);
        }
    }

    /** Expects the step to return the given field of the content that was last stored at the address. */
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
     * Whether the access has left its PTE young, and dirty after a store. Some accesses need not: {@code Load} and
     * {@code Ldg} only observe the state, ptrace and GUP write through the kernel's own mapping, and the zero page has
     * no flags.
     */
    private static boolean setsFlags(TakenStep step, MemoryAccess access) {
        Op op = step.op();
        Pte.Present entry = step.after().mm(access.mm()).present(access.va());
        if (op instanceof Load
                || op instanceof Ldg
                || op instanceof Ptrace.Poke
                || op instanceof GupWrite
                || entry == null) {
            return true;
        }
        return entry.age() == AccessFlag.YOUNG && (entry.dirty() || !access.isStore());
    }
}
