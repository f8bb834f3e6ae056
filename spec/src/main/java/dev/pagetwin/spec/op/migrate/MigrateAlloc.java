package dev.pagetwin.spec.op.migrate;

import static dev.pagetwin.spec.id.Rejection.COPIED;
import static dev.pagetwin.spec.id.Rejection.STILL_MIGRATING;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Folios;
import dev.pagetwin.spec.op.shared.TagStorageUse;
import dev.pagetwin.spec.state.Destination;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Pfn;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Migration allocates the destination before it unmaps the source. Whether the destination gets tag storage is decided
 * now, though mprotect can still tag the source before the copy. The step is optional: {@code migrate.copy} can
 * allocate too, and only that step models a failed allocation.
 *
 * @param to the first frame of the destination
 */
@Operation(kernel = "migrate_folio_unmap", text = "migration allocates {to} for {page}")
public record MigrateAlloc(Pfn page, Pfn to) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        Rejection rejection = Migrate.requireIsolated(m, page);
        if (rejection != null) {
            return rejection;
        }
        if (m.folio(page).to() != null) {
            return COPIED;
        }
        if (Folios.migrationEntries(m, page) > 0) {
            return STILL_MIGRATING;
        }
        return Folios.canAllocate(m, to, m.folio(page).order(), TagStorageUse.needsTaggableDestination(m, page));
    }

    @Override
    public Outcome step(Machine m) {
        Folio source = m.folio(page);
        Folio destination = Folio.of(source.order()).withLock(FolioLock.DESTINATION);
        Machine out = TagStorageUse.allocateFolio(m, to, destination, TagStorageUse.needsTaggableDestination(m, page));
        return Outcome.ok(out.withFolio(page, source.withTo(Destination.allocated(to))));
    }
}
