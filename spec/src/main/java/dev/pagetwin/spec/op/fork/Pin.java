package dev.pagetwin.spec.op.fork;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Actor.PROGRAM;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.state.Call.Forking;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.PinnedPage;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Takes a long-term pin ({@code pin_user_pages_fast}, {@code FOLL_LONGTERM}). A private page must be exclusive, so that
 * COW cannot replace it; otherwise a write fault or {@code unshare} comes first. Reclaim may still unmap a pinned shmem
 * page, which then stays in the file. Locks: none (GUP-fast); while fork runs and at exit it waits
 * ({@code write_protect_seq}).
 *
 * @param write whether the device may write, for which the PTE has to be writable
 */
@Operation(kernel = "pin_user_pages_fast", by = PROGRAM, text = "{mm} pins its page at {va}")
public record Pin(MmId mm, Va va, boolean write) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        Rejection rejection = canPin(m, mm, va, write);
        if (rejection != null) {
            return rejection;
        }
        // A long-term pin would keep the page from migrating out of lent tag storage.
        Pfn page = m.mm(mm).presentAt(va).page();
        boolean isInTagStorage = m.blockAround(page) != null;
        return isInTagStorage ? TAG_STORAGE : null;
    }

    public static @Nullable Rejection canPin(Machine m, MmId mm, Va va, boolean write) {
        if (!m.alive(mm)) {
            return NO_SUCH_MM;
        }
        Mm space = m.mm(mm);
        if (space.call() instanceof Forking || space.exiting() || m.beingForked(mm)) {
            return MMAP_LOCKED;
        }
        Rejection rejection = Guards.canAccess(m, mm, va, write);
        if (rejection != null) {
            return rejection;
        }
        Pte.Present entry = space.present(va);
        if (entry == null) {
            return NOT_PRESENT;
        }
        boolean isShmem = m.file().holds(entry.page());
        if (!m.page(entry.page()).exclusive() && !isShmem) {
            return NOT_EXCLUSIVE;
        }
        return space.pins().has(va) ? PINNED : null; // the model allows one pin for each address
    }

    @Override
    public Outcome step(Machine m) {
        Mm space = m.mm(mm);
        Pfn page = space.presentAt(va).page();
        // A "placed" page must stay mapped at its address. That is not required of shmem, which reclaim may unmap.
        boolean isShmem = m.file().holds(page);
        PinnedPage pin = new PinnedPage(page, write, /* placed= */ !isShmem);
        return Outcome.ok(m.withMm(mm, space.withPins(space.pins().with(va, pin))));
    }
}
