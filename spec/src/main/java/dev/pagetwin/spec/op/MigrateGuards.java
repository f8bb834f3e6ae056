package dev.pagetwin.spec.op;

import static dev.pagetwin.spec.id.Rejection.*;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Pfn;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Preconditions of the {@link Migrate} steps. */
final class MigrateGuards {

    private MigrateGuards() {}

    static @Nullable Rejection isolated(Machine m, Pfn page) {
        return Guards.isolated(m, page, FolioLock.MIGRATION);
    }

    /** The page is isolated and copied, and the destination has not taken its place. */
    static @Nullable Rejection copied(Machine m, Pfn page) {
        Rejection no = uncommitted(m, page);
        return no == null && m.folio(page).awaitsCopy() ? NOT_COPIED : no;
    }

    /** The page is isolated and has a destination, which has not taken its place. */
    static @Nullable Rejection uncommitted(Machine m, Pfn page) {
        Rejection no = isolated(m, page);
        if (no != null) {
            return no;
        }
        if (m.folio(page).moved()) {
            return MOVED;
        }
        return m.folio(page).copyUncommitted() ? null : NOT_COPIED;
    }

    static @Nullable Rejection isolate(Machine m, Pfn page) {
        if (m.free(page)) {
            return PAGE_FREE;
        }
        Folio folio = m.folio(page);
        if (folio.locked()) {
            return FOLIO_LOCKED;
        }
        if (folio.writeback()) {
            return UNDER_WRITEBACK;
        }
        return Folios.mappings(m, page) == 0 && m.kept(page) == 0 ? NOT_MAPPED : null;
    }

    static @Nullable Rejection copy(Machine m, Pfn page, @Nullable Pfn to) {
        Rejection no = isolated(m, page);
        if (no != null) {
            return no;
        }
        if (m.folio(page).moved()) {
            return MOVED;
        }
        if (Folios.mappings(m, page) > 0) {
            return STILL_MAPPED;
        }
        if (m.folio(page).copyUncommitted()) {
            return Objects.equals(m.folio(page).destination(), to) ? null : COPIED;
        }
        return Folios.allocates(m, to, m.folio(page).order(), TagStorageUse.wanted(m, page));
    }

    static @Nullable Rejection finish(Machine m, Pfn page) {
        Rejection no = isolated(m, page);
        if (no != null) {
            return no;
        }
        if (m.folio(page).copyUncommitted()) {
            return NOT_MOVED;
        }
        return Folios.migrations(m, page) > 0 ? STILL_MIGRATING : null;
    }
}
