package dev.pagetwin.checker.model.script.litmus;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Stg;
import dev.pagetwin.spec.op.Store;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Knows when the model cannot tell one of Linux's dirty bits. The model always knows whether a page is dirty, but not always
 * which of the three bits says so: hardware's or software's in the PTE, or the folio's.
 */
final class DirtyBits {
    /** These calls dirty the folio through GUP, and the PTE in the model; or the other way round. */
    private static final Set<CallType> THROUGH_GUP =
            EnumSet.of(CallType.VM_WRITE, CallType.MEM_WRITE, CallType.DIRECT_READ, CallType.DMA);

    private boolean knowsSoftwareBit = true;
    private boolean knowsFolioBit = true;

    /** @param hasFaulted whether the operation's call has taken a page fault */
    void beforeStep(Call call, Op op, Machine m, boolean hasFaulted) {
        knowsFolioBit &= !THROUGH_GUP.contains(call.type());
        if (op instanceof Store store) {
            beforeWrite(m, store.mm(), store.va(), hasFaulted);
        } else if (op instanceof Stg stg) {
            beforeWrite(m, stg.mm(), stg.va(), hasFaulted);
        }
    }

    /** Linux sets the software bit only in a fault. The implementation sets it with each write, except in contpte's page tables. */
    private void beforeWrite(Machine m, MmId mm, Va va, boolean hasFaulted) {
        boolean setsSoftwareBit = m.bounds().cont() <= 1 || m.mm(mm).pmdMapped(va);
        knowsSoftwareBit &= m.mm(mm).presentAt(va).dirty() || setsSoftwareBit == hasFaulted;
    }

    /** Removes from the facts of a page those that the model cannot tell. */
    void removeUnknown(Map<String, String> facts, Machine m, @Nullable Pte pte) {
        if (pte instanceof Pte.Present present && present.dirty()) {
            if (!knowsSoftwareBit && present.prot().writable()) {
                facts.remove("sw-dirty");
            }
            // A write fault dirties a shmem folio at once, and a write after a read fault does not.
            if (!knowsFolioBit
                    || m.file().holds(present.page())
                            && !m.folio(present.page()).dirty()) {
                facts.remove("dirty");
            }
        }
    }
}
