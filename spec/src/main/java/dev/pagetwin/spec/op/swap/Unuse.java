package dev.pagetwin.spec.op.swap;

import static dev.pagetwin.spec.id.Rejection.*;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.op.shared.Mapping;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * swapoff replaces one swap entry with a read-only PTE. The page's tags are restored before the swap count drops. The
 * page must be in the swap cache, where {@code readahead} puts it. Locks: {@code mmap_lock} (read); folio lock; page
 * table lock.
 */
@Operation(kernel = "unuse_pte", text = "swapoff swaps in {va} of {mm}")
public record Unuse(MmId mm, Va va) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        if (!m.swapoffRunning()) {
            return NO_SWAPOFF_RUNNING;
        }
        if (!m.alive(mm)) {
            return NO_SUCH_MM;
        }
        if (m.writeLocked(mm)) {
            return MMAP_LOCKED;
        }
        Pte.Swap entry = m.mm(mm).swap(va);
        if (entry == null) {
            return NOT_SWAPPED;
        }
        if (m.deviceStateOf(entry.slot()) != SwapDeviceState.IN_SWAPOFF) {
            return NO_SWAPOFF_RUNNING;
        }
        Pfn page = m.cachedAt(entry.slot());
        Rejection rejection = Guards.canLockCachedPage(m, page);
        return page == null || rejection != null
                ? rejection
                : Mapping.waitsForTags(m, Mapping.swapInPte(m.mm(mm).vmas().at(va), page));
    }

    @Override
    public Outcome step(Machine m) {
        Pte.Swap entry = Guards.guaranteed(m.mm(mm).swap(va));
        SlotId slot = entry.slot();
        Pfn page = Guards.guaranteed(m.cachedAt(slot));
        return Outcome.ok(Mapping.restoreAndMap(m, mm, va, page, slot, entry.exclusive()));
    }
}
