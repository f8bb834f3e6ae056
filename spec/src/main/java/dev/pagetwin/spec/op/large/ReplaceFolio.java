package dev.pagetwin.spec.op.large;

import static dev.pagetwin.spec.op.Actor.PROGRAM;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Folios;
import dev.pagetwin.spec.op.vma.Madvise;
import dev.pagetwin.spec.op.vma.Zap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * {@code MADV_DONTNEED} of an aligned range, and the write fault that maps a new large folio there. Other steps can do
 * the same, but a lockless reader overlaps only one step, and may sleep through all of this. Locks: {@code mmap_lock}
 * (read), and the page table lock.
 *
 * @param page the first frame of the new folio
 */
@Operation(kernel = "do_madvise", by = PROGRAM, text = "{mm} discards {va}, and faults in large folio {page}")
public record ReplaceFolio(MmId mm, Va va, int order, Pfn page) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        // The range must be fit for the fault, except that it has PTEs to discard.
        Rejection rejection = new Large.Fault(mm, va, order, null).guard(m);
        if (rejection != Rejection.POPULATED) {
            return rejection == null ? Rejection.NOT_PRESENT : rejection;
        }
        if (m.mm(mm).pmdMapped(va)) {
            return Rejection.PMD_MAPPED;
        }
        Vma vma = m.mm(mm).vmas().at(va);
        return vma.locked() ? Rejection.MLOCKED : Folios.canAllocate(m, page, order, vma.mte());
    }

    @Override
    public Outcome step(Machine m) {
        Machine out = new Madvise(mm, va, 1 << order, Advice.DONTNEED).step(m).machine();
        while (out.mm(mm).call() != null) {
            out = new Zap(mm).step(out).machine();
        }
        return new Large.Fault(mm, va, order, page).step(out);
    }
}
