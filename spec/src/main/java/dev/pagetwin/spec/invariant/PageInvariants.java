package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.state.Destination;
import dev.pagetwin.spec.state.FileEntry;
import dev.pagetwin.spec.state.Pfn;
import java.util.List;

/** Invariants of page frames: a page is allocated while it is mapped or being migrated, and blank once it is free. */
final class PageInvariants {
    static final List<Invariant> ALL = List.of(
            // A freed page must not pass state to its next owner.
            Invariant.named("FreePageHasNoState")
                    .says("A free page is blank: no content, no PG_mte_tagged.")
                    .risk("the next owner of page frame {0} may see stale content")
                    .onKernels(KernelCheck.PAGES)
                    .checkedBy((m, _, checks) -> {
                        m.pages().forEach((pfn, page) -> {
                            if (m.free(pfn)) {
                                checks.expect(page.equals(m.blank()), pfn);
                            }
                        });
                    }),

            // A page that is freed while mapped would be shared with its next owner.
            Invariant.named("MappedPageIsAllocated")
                    .says("A page that is mapped or in the page cache is allocated.")
                    .risk("the page of {0} at {1} may be reallocated while in use")
                    .onKernels(KernelCheck.PAGES)
                    .checkedBy((m, _, checks) -> {
                        PteWalker.present(m, (mm, va, entry, _) -> checks.expect(!m.free(entry.page()), mm, va));
                        m.file().entries().forEach((offset, entry) -> {
                            if (entry instanceof FileEntry.Resident resident) {
                                checks.expect(!m.free(resident.page()), offset);
                            }
                        });
                    }),

            // A migration entry holds no reference, so migration must hold the page and its lock. A fault on the entry
            // waits for that lock. In the model, the lock records who holds it.
            Invariant.named("MigrationEntryPageIsLocked")
                    .says("A migration entry points to a page that migration has locked.")
                    .harm("{0} waits forever at {1}: the migration entry is never removed")
                    .onKernels(KernelCheck.NEEDS_RUNNING_CALL)
                    .checkedBy((m, _, checks) -> {
                        PteWalker.migrating(m, (mm, va, entry, _) -> {
                            Pfn page = entry.page();
                            checks.expect(!m.free(page) && m.folio(page).lock() == FolioLock.MIGRATION, mm, va);
                        });
                    }),

            // A destination without a source would stay locked forever. A destination with two sources would get the
            // contents of both.
            Invariant.named("DestinationHasOneSource")
                    .says("A migration destination has exactly one source.")
                    .harm("page frame {0} leaks: it is a migration destination without a source")
                    .onKernels(KernelCheck.NEEDS_RUNNING_CALL)
                    .checkedBy((m, _, checks) -> {
                        m.folios().forEach((page, folio) -> {
                            if (folio.lock() == FolioLock.DESTINATION) {
                                int sources = m.folios().count(source -> {
                                    Destination to = source.to();
                                    return source.lock() == FolioLock.MIGRATION
                                            && to != null
                                            && to.page().equals(page);
                                });
                                checks.expect(sources == 1, page);
                            }
                        });
                    }));

    private PageInvariants() {}
}
