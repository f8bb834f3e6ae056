package dev.pagetwin.spec.op.access;

import static dev.pagetwin.spec.op.Actor.PROGRAM;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The kernel writes to a process's page through {@code get_user_pages}, as for {@code process_vm_writev}. The PTE must
 * be writable, but the write goes past it and dirties the folio. Locks: {@code mmap_lock} (read); folio lock.
 *
 * @param data the value, 0 to 15
 */
@Operation(kernel = "set_page_dirty_lock", by = PROGRAM, text = "the kernel stores {data} to {va} of {mm}")
public record GupWrite(MmId mm, Va va, int data) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        Rejection rejection = Guards.canBeginFault(m, mm, va);
        if (rejection == null) {
            rejection = Guards.canAccess(m, mm, va, /* write= */ true);
        }
        if (rejection != null) {
            return rejection;
        }
        return m.folio(m.mm(mm).presentAt(va).page()).locked() ? Rejection.FOLIO_LOCKED : null;
    }

    @Override
    public Outcome step(Machine m) {
        Pfn page = m.mm(mm).presentAt(va).page();
        return Outcome.ok(m.withFolio(page, m.folio(page).withDirty(true))
                .withPage(page, m.page(page).withData(data))
                .withGhost(mm, va, ghost -> ghost.withData(data)));
    }
}
