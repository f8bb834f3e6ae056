package dev.pagetwin.spec.op;

import static dev.pagetwin.spec.id.Rejection.COPIED;
import static dev.pagetwin.spec.id.Rejection.STILL_MIGRATING;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.state.Destination;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Pfn;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Migration allocates the destination before it unmaps the source ({@code get_new_folio} in {@code migrate_folio_unmap}).
 * Whether the destination gets tag storage is decided now, though mprotect can still tag the source before
 * {@code migrate.copy}. Without this step, {@code migrate.copy} allocates, and it models a failed allocation either way.
 *
 * @param to the first frame of the destination
 */
@Operation(kernel = "migrate_folio_unmap", text = "migration allocates {to} for {page}")
public record MigrateAlloc(Pfn page, Pfn to) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        Rejection rejection = Migrate.isolated(m, page);
        if (rejection != null) {
            return rejection;
        }
        if (m.folio(page).to() != null) {
            return COPIED;
        }
        if (Folios.migrations(m, page) > 0) {
            return STILL_MIGRATING;
        }
        return Folios.allocates(m, to, m.folio(page).order(), TagStorageUse.wanted(m, page));
    }

    @Override
    public Outcome step(Machine m) {
        Folio source = m.folio(page);
        Folio destination = Folio.of(source.order()).withLock(FolioLock.DESTINATION);
        Machine out = TagStorageUse.allocated(m, to, destination, TagStorageUse.wanted(m, page));
        return Outcome.ok(out.withFolio(page, source.withTo(Destination.allocated(to))));
    }
}
