package dev.pagetwin.spec.op.swap;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Actor.PROGRAM;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * {@code MADV_WILLNEED} on one swapped page reads it into the swap cache like {@code readahead}
 * ({@code swapin_walk_pmd_entry}, or {@code shmem_swapin_range} for shmem). The swap entry stays, and tags are not
 * restored yet. Locks: {@code mmap_lock} (read).
 */
@Operation(kernel = "swapin_walk_pmd_entry", by = PROGRAM, text = "{mm}: MADV_WILLNEED reads {va} into {page}")
public record Willneed(MmId mm, Va va, Pfn page) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        Rejection rejection = Guards.canBeginFault(m, mm, va);
        if (rejection != null) {
            return rejection;
        }
        SlotId slot = slotAt(m, mm, va);
        if (slot == null) {
            return NOT_SWAPPED;
        }
        rejection = SlotReads.canReadSlot(m, slot);
        return rejection == null ? Guards.canAllocate(m, page, /* tagged= */ false) : rejection;
    }

    public static @Nullable SlotId slotAt(Machine m, MmId mm, Va va) {
        Offset offset = m.offset(mm, va);
        if (offset != null) {
            return m.file().swapped(offset);
        }
        var entry = m.mm(mm).swap(va);
        return entry == null ? null : entry.slot();
    }

    @Override
    public Outcome step(Machine m) {
        SlotId slot = Guards.guaranteed(slotAt(m, mm, va));
        return Outcome.ok(
                SlotReads.readIntoNewFolio(m, slot, page, /* order= */ 0, /* tagged= */ false, /* bypass= */ false));
    }
}
