package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.state.Destination;
import dev.pagetwin.spec.state.FileEntry;
import dev.pagetwin.spec.state.Pfn;
import java.util.List;

/**
 * Invariants of page frames: a page is allocated while it is mapped or migrates, and blank once it is free.
 * {@link PteWalker} visits the PTEs of one kind, and {@code checks.expect(holds, location)} records one check.
 */
final class PageInvariants {
    static final List<Invariant> ALL = List.of(
            // A freed page must not pass state to its next owner.
            Invariant.named("FreePageHasNoState")
                    .says("A free page is blank: no content, no PG_mte_tagged.")
                    .risk("the next owner of page frame {0} may see stale content")
                    .onKernels(KernelCheck.PAGES)
                    .checkedBy((m, accounting, checks) -> {
                        m.pages().forEach((id, page) -> {
                            if (m.free(id)) {
                                checks.expect(page.equals(m.blank()), id);
                            }
                        });
                    }),

            // A page that is freed while mapped would be shared with its next owner.
            Invariant.named("MappedPageIsAllocated")
                    .says("A page that is mapped or in the page cache is allocated.")
                    .risk("the page of {0} at {1} may be reallocated while in use")
                    .onKernels(KernelCheck.PAGES)
                    .checkedBy((m, accounting, checks) -> {
                        PteWalker.present(m, (mm, va, entry, stored) -> checks.expect(!m.free(entry.page()), mm, va));
                        m.file().entries().forEach((offset, entry) -> {
                            if (entry instanceof FileEntry.Resident r) {
                                checks.expect(!m.free(r.page()), offset);
                            }
                        });
                    }),

            // Only the folio lock keeps a migrating page alive, and faults on the migration entry wait for that lock.
            Invariant.named("MigrationEntryPageIsLocked")
                    .says("A migration entry points to a page that migration has locked.")
                    .harm("{0} waits forever at {1}: the migration entry is never removed")
                    .onKernels(KernelCheck.NEEDS_RUNNING_CALL)
                    .checkedBy((m, accounting, checks) -> {
                        PteWalker.migrating(m, (mm, va, entry, stored) -> {
                            Pfn page = entry.page();
                            checks.expect(!m.free(page) && m.folio(page).lock() == FolioLock.MIGRATION, mm, va);
                        });
                    }),

            // A migration destination without a source stays locked; with two, both pages end up in one frame.
            Invariant.named("DestinationHasOneSource")
                    .says("A migration destination has exactly one source.")
                    .harm("page frame {0} leaks: it is a migration destination without a source")
                    .onKernels(KernelCheck.NEEDS_RUNNING_CALL)
                    .checkedBy((m, accounting, checks) -> {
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
