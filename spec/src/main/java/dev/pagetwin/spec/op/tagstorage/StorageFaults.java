package dev.pagetwin.spec.op.tagstorage;

import static dev.pagetwin.spec.id.Rejection.*;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.shared.Folios;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.state.Call.Reserving;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Fault handling shared by the {@link Storage} steps. */
final class StorageFaults {

    private StorageFaults() {}

    static @Nullable Rejection requireFaultOnWaitingPte(Machine m, MmId mm, Va va) {
        Rejection rejection = Guards.canBeginFault(m, mm, va);
        if (rejection != null) {
            return rejection;
        }
        Pte.Present entry = m.mm(mm).present(va);
        if (entry == null || !entry.waits()) {
            return NOT_WAITING;
        }
        return m.mm(mm).pmdMapped(va) ? PMD_MAPPED : null;
    }

    static @Nullable Rejection requireReservationInProgress(Machine m, MmId mm) {
        if (!m.alive(mm)) {
            return NO_SUCH_MM;
        }
        return m.mm(mm).call() instanceof Reserving ? null : NO_SUCH_CALL;
    }

    /** Whether each frame of the folio can have tags. A frame that is itself tag storage cannot. */
    static boolean folioCanHaveTags(Machine m, Pfn page) {
        return m.pagesOf(page).stream().allMatch(m::taggable);
    }

    static boolean isMutexHeld(Machine m) {
        return m.claim() != null;
    }

    static boolean nextBlockIsEmpty(Machine m, MmId mm) {
        return m.empty(m.call(mm, Reserving.class).next());
    }

    /**
     * Isolates the folio for migration, and fails with EBUSY. If that is impossible, fails with EFAULT for a pinned
     * folio and with EAGAIN for any other.
     */
    static Outcome failAndTryToIsolate(Machine m, Pfn page) {
        Rejection isolateRejection = new Migrate.Isolate(page).guard(m);
        if (isolateRejection == null && Folios.pins(m, page) == 0) {
            return Outcome.failed(Errno.EBUSY, new Migrate.Isolate(page).step(m).machine());
        }
        return Outcome.failed(Folios.pins(m, page) > 0 ? Errno.EFAULT : Errno.EAGAIN, m);
    }
}
