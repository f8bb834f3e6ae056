package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.state.Pfn;

/** Only the folio lock keeps a migrating page alive, and faults on the migration entry wait for that lock. */
final class MigrationEntryPageIsLocked implements Invariant {
    @Override
    public String sentence() {
        return "A migration entry points to a page that migration has locked.";
    }

    @Override
    public String harm() {
        return "{0} waits forever at {1}: the migration entry is never removed";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        PteWalker.migrating(m, (mm, va, entry, stored) -> {
            Pfn page = entry.page();
            checks.expect(!m.free(page) && m.folio(page).lock() == FolioLock.MIGRATION, mm, va);
        });
    }
}
