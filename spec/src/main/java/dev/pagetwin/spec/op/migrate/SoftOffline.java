package dev.pagetwin.spec.op.migrate;

import static dev.pagetwin.spec.id.Rejection.*;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Folios;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Pfn;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Ends a successful migration for {@code MADV_SOFT_OFFLINE}: unlocks the destination and retires the source frame. A
 * failed migration ends with {@code migrate.finish}.
 */
@Operation(kernel = "page_handle_poison", text = "{page} is soft-offlined")
public record SoftOffline(Pfn page) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        Rejection rejection = Guards.requireIsolatedBy(m, page, FolioLock.MIGRATION);
        if (rejection != null) {
            return rejection;
        }
        if (!m.folio(page).moved()) {
            return NOT_MOVED;
        }
        return Folios.migrationEntries(m, page) > 0 ? STILL_MIGRATING : null;
    }

    @Override
    public Outcome step(Machine m) {
        Machine finished = new Migrate.Finish(page).step(m).machine();
        return Outcome.ok(finished.withFolio(page, Folio.NEW.withLock(FolioLock.OFFLINE)));
    }
}
