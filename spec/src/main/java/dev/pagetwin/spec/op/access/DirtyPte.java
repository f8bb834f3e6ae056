package dev.pagetwin.spec.op.access;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.AccessFlags;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A fault makes a PTE dirty ahead of any store, such as each PTE of a large folio that a write swaps in. Linux sets the
 * bit in the PTE that it installs. Which faults do so differs by release, so here it is a step of its own. Locks:
 * {@code mmap_lock} (read); page table lock.
 */
@Operation(kernel = "pte_mkdirty", text = "a fault dirties the PTE of {mm} at {va}")
public record DirtyPte(MmId mm, Va va) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        Rejection rejection = Guards.canBeginFault(m, mm, va);
        if (rejection == null) {
            rejection = Guards.canAccess(m, mm, va, /* write= */ false);
        }
        if (rejection != null) {
            return rejection;
        }
        Pte.Present entry = m.mm(mm).present(va);
        if (entry == null) {
            return Rejection.NOT_PRESENT;
        }
        if (!entry.prot().writable() && !m.page(entry.page()).exclusive()) {
            return Rejection.NOT_EXCLUSIVE;
        }
        return entry.dirty() ? Rejection.DIRTY : null;
    }

    @Override
    public Outcome step(Machine m) {
        return Outcome.ok(AccessFlags.markYoungAndDirty(m, mm, va));
    }
}
