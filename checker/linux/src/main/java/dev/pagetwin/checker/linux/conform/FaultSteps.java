package dev.pagetwin.checker.linux.conform;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Cow;
import dev.pagetwin.spec.op.Fault;
import dev.pagetwin.spec.op.FreeSwap;
import dev.pagetwin.spec.op.Large;
import dev.pagetwin.spec.op.LargeReuse;
import dev.pagetwin.spec.op.LargeSwapIn;
import dev.pagetwin.spec.op.Pmd;
import dev.pagetwin.spec.op.Shmem;
import dev.pagetwin.spec.op.SwapIn;
import dev.pagetwin.spec.op.SwapInFree;
import dev.pagetwin.spec.op.WritableSwapIn;
import dev.pagetwin.spec.op.ZeroPage;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.List;

/**
 * The page faults of one access, as operations of the model.
 *
 * @param pmd whether a large folio is mapped by a PMD
 */
record FaultSteps(MmId mm, Va va, boolean write, boolean pmd) {
    /** A swap-in that is retried, the swap-in itself, and a write fault. */
    private static final int MOST_FAULTS = 3;

    /** Faults until the PTE permits the access, or not at all if the VMA forbids it. */
    Machines resolve(Machines start) {
        Machines now = start;
        for (int i = 0; i < MOST_FAULTS; i++) {
            now = now.each((single, m) -> faults(m) ? fault(single) : single);
        }
        return now.where(m -> !faults(m));
    }

    private boolean faults(Machine m) {
        Vma vma = m.mm(mm).vmas().get(va);
        Pte.Mapped pte = m.mm(mm).mapped(va);
        return vma != null && permits(vma.prot()) && (pte == null || !permits(pte.prot()));
    }

    private boolean permits(Prot prot) {
        return write ? prot.writable() : prot.readable();
    }

    /** The guards select the handler that suits the PTE. */
    private Machines fault(Machines now) {
        Machines first = write ? now.each(this::writeFault) : now.take(ZeroPage.Fault.class, mm, va);
        return first.or(swapIn(now)).or(now.each(this::shmemFault));
    }

    private Machines writeFault(Machines now, Machine m) {
        int order = m.bounds().order();
        Va aligned = Va.of(va.index() >> order << order);
        Machines reusedPmd = now.take(Pmd.Reuse.class, mm, aligned);
        if (!reusedPmd.isEmpty()) {
            return reusedPmd;
        }
        return now.take(Fault.class, mm, va, true)
                .or(pmd ? now.take(Pmd.Fault.class, mm, aligned) : now.take(Large.Fault.class, mm, aligned, order))
                .or(now.take(Pmd.Split.class, mm, aligned, false))
                .or(now.take(ZeroPage.Cow.class, mm, va))
                .or(now.take(Cow.Reuse.class, mm, va))
                .or(now.take(LargeReuse.class, mm, va))
                .or(now.take(Cow.Copy.class, mm, va).take(Cow.Map.class, mm));
    }

    private Machines swapIn(Machines now) {
        Machines lookedUp = now.take(SwapIn.Lookup.class, mm, va);
        Machines read = lookedUp.attempt(SwapIn.Read.class, mm).or(lookedUp.take(LargeSwapIn.Read.class, mm));
        Machines slotFreed = read.take(SwapInFree.Slot.class, mm);
        return read.take(SwapIn.Map.class, mm)
                .or(read.take(LargeSwapIn.Map.class, mm))
                .or(slotFreed.take(SwapInFree.SetPte.class, mm))
                .or(read.or(slotFreed).take(WritableSwapIn.class, mm))
                .forEach(
                        m -> FolioSteps.mappedAt(m, mm, List.of(va)),
                        (mapped, folio) -> mapped.maybe(FreeSwap.class, folio));
    }

    private Machines shmemFault(Machines now, Machine m) {
        Offset offset = m.offset(mm, va);
        Machines filled = offset == null ? now : now.attempt(Shmem.Add.class, offset);
        return filled.attempt(Shmem.Lookup.class, mm, va)
                .attempt(SwapIn.Read.class, mm)
                .attempt(Shmem.SwapIn.class, mm)
                .take(Shmem.Fault.class, mm, va, write);
    }
}
