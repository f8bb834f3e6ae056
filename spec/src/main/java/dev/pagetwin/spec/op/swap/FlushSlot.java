package dev.pagetwin.spec.op.swap;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Ends.WORK;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.state.Slot;
import dev.pagetwin.spec.state.SlotId;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A slot leaves the per-CPU swap slot cache. It can be allocated again
 * ({@code swap_range_free}), so a design must have freed its saved tags by now. Locks: swap device lock.
 */
@Operation(kernel = "swapcache_free_entries", ends = WORK, text = "{slot} is free")
public record FlushSlot(SlotId slot) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        return m.slot(slot).state() == SlotState.IN_SLOT_CACHE ? null : NOT_IN_SLOT_CACHE;
    }

    @Override
    public Outcome step(Machine m) {
        return Outcome.ok(m.withSlot(slot, Slot.FREE));
    }
}
