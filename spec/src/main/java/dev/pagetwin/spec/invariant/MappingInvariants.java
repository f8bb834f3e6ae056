package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.state.Destination;
import dev.pagetwin.spec.state.FileEntry;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Pages are allocated while they are mapped, and private pages have one writer. */
final class MappingInvariants {
    /** A freed page must not pass state to its next owner. */
    static final Invariant FREE_PAGE_HAS_NO_STATE = Invariant.named("FreePageHasNoState")
            .says("A free page is blank: no content, no PG_mte_tagged.")
            .risk("the next owner of page frame {0} may see stale content")
            .checkedBy((m, accounting, checks) -> {
                m.pages().forEach((id, page) -> {
                    if (m.free(id)) {
                        checks.expect(page.equals(m.blank()), id);
                    }
                });
            });

    /** A page that is freed while mapped would be shared with its next owner. */
    static final Invariant MAPPED_PAGE_IS_ALLOCATED = Invariant.named("MappedPageIsAllocated")
            .says("A page that is mapped or in the page cache is allocated.")
            .risk("the page of {0} at {1} is reallocated while in use")
            .checkedBy((m, accounting, checks) -> {
                PteWalker.present(m, (mm, va, entry, stored) -> checks.expect(!m.free(entry.page()), mm, va));
                m.file().entries().forEach((offset, entry) -> {
                    if (entry instanceof FileEntry.Resident r) {
                        checks.expect(!m.free(r.page()), offset);
                    }
                });
            });

    /** Only the folio lock keeps a migrating page alive, and faults on the migration entry wait for that lock. */
    static final Invariant MIGRATION_ENTRY_PAGE_IS_LOCKED = Invariant.named("MigrationEntryPageIsLocked")
            .says("A migration entry points to a page that migration has locked.")
            .harm("{0} waits forever at {1}: the migration entry is never removed")
            .checkedBy((m, accounting, checks) -> {
                PteWalker.migrating(m, (mm, va, entry, stored) -> {
                    Pfn page = entry.page();
                    checks.expect(!m.free(page) && m.folio(page).lock() == FolioLock.MIGRATION, mm, va);
                });
            });

    /** A migration destination without a source stays locked; with two, both pages end up in one frame. */
    static final Invariant DESTINATION_HAS_ONE_SOURCE = Invariant.named("DestinationHasOneSource")
            .says("A migration destination has exactly one source.")
            .harm("page frame {0} leaks: it is a migration destination without a source")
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
            });

    /** Two processes that share a writable private page would see each other's stores. */
    static final Invariant WRITABLE_PAGE_HAS_ONE_OWNER = Invariant.named("WritablePageHasOneOwner")
            .says("A private page with a writable PTE or migration entry is mapped exactly once.")
            .risk("stores by {0} at {1} are visible to other users of the page")
            .checkedBy((m, accounting, checks) -> {
                PteWalker.present(m, (mm, va, entry, stored) -> {
                    if (entry.prot().writable() && !m.file().holds(entry.page())) {
                        checks.expect(mappings(m, entry.page()) == 1, mm, va);
                    }
                });
                PteWalker.migrating(m, (mm, va, entry, stored) -> {
                    if (entry.writable() && !m.file().holds(m.migrationTarget(entry.page()))) {
                        checks.expect(mappings(m, m.migrationTarget(entry.page())) == 1, mm, va);
                    }
                });
            });

    /** fork relies on {@code PageAnonExclusive} to avoid sharing a page that a device writes to. */
    static final Invariant WRITABLE_MEANS_EXCLUSIVE = Invariant.named("WritableMeansExclusive")
            .says("A writable private PTE maps an exclusive page.")
            .risk("after fork, DMA to {1} of {0} may be visible to the child")
            .checkedBy((m, accounting, checks) -> {
                PteWalker.present(m, (mm, va, entry, stored) -> {
                    if (entry.prot().writable() && !m.file().holds(entry.page())) {
                        checks.expect(m.page(entry.page()).exclusive(), mm, va);
                    }
                });
            });

    /** A write fault reuses a {@code PageAnonExclusive} page without further checks, so it must not be shared. */
    static final Invariant EXCLUSIVE_PAGE_HAS_ONE_OWNER = Invariant.named("ExclusivePageHasOneOwner")
            .says("An exclusive page has exactly one PTE, swap entry or migration entry.")
            .risk("stores by {0} at {1} may be visible to other users of the page")
            .checkedBy((m, accounting, checks) -> {
                PteWalker.present(m, (mm, va, entry, stored) -> {
                    if (m.page(entry.page()).exclusive()) {
                        checks.expect(owners(m, entry.page()) == 1, mm, va);
                    }
                });
                PteWalker.migrating(m, (mm, va, entry, stored) -> {
                    if (entry.exclusive() && !m.file().holds(m.migrationTarget(entry.page()))) {
                        checks.expect(owners(m, m.migrationTarget(entry.page())) == 1, mm, va);
                    }
                });
                PteWalker.swapped(m, (mm, va, entry, stored) -> {
                    if (entry.exclusive()) {
                        Pfn cached = m.cachedAt(entry.slot());
                        checks.expect((cached == null ? m.users(entry.slot()) : owners(m, cached)) == 1, mm, va);
                    }
                });
            });

    /** COW of a pinned page would leave the device with a page that the process no longer maps. */
    static final Invariant PINNED_PAGE_IS_EXCLUSIVE = Invariant.named("PinnedPageIsExclusive")
            .says("A pinned page that is mapped is exclusive.")
            .risk("DMA to the page that {0} pinned at {1} is invisible to {0} after its next store")
            .checkedBy((m, accounting, checks) -> {
                PteWalker.present(m, (mm, va, entry, stored) -> {
                    if (m.pins(entry.page()) > 0) {
                        checks.expect(m.page(entry.page()).exclusive(), mm, va);
                    }
                });
            });

    /** The device and the process must see each other's writes to a pinned page. */
    static final Invariant PINNED_PAGE_STAYS = Invariant.named("PinnedPageStays")
            .says("A pinned page stays mapped at its address until the process unmaps or moves it.")
            .harm("DMA to the page that {0} pinned at {1} is invisible to {0}")
            .checkedBy((m, accounting, checks) -> {
                m.mms()
                        .forEach((id, mm) -> mm.pins().forEach((va, pin) -> {
                            if (pin.placed()) {
                                Pte.Present entry = mm.present(va);
                                checks.expect(entry != null && entry.page().equals(pin.page()), id, va);
                            }
                        }));
            });

    /** Operations treat a PMD mapping as a unit, so it must not cover unrelated pages. */
    static final Invariant PMD_MAPS_ONE_FOLIO = Invariant.named("PmdMapsOneFolio")
            .says("A PMD mapping covers one whole folio, in order, with uniform attributes, in one VMA.")
            .checkedBy((m, accounting, checks) -> m.mms()
                    .forEach((id, mm) -> mm.leaves()
                            .forEach((va, leaf) -> checks.expect(
                                    isWhole(m, mm.page(va), leaf.order()) && isOne(mm, va, leaf.pages()), id, va))));

    /** All processes that map a shmem offset must see the same page. */
    static final Invariant SHARED_PTE_MAPS_FILE_PAGE = Invariant.named("SharedPteMapsFilePage")
            .says("A PTE in a shared VMA maps the page cache page at its offset.")
            .checkedBy((m, accounting, checks) -> {
                m.mms()
                        .forEach((id, mm) -> mm.vmas().forEach((va, vma) -> {
                            var offset = vma.offset();
                            var page = mm.page(va);
                            if (offset != null && page != null) {
                                checks.expect(
                                        Objects.equals(
                                                m.migrationTarget(page),
                                                m.file().resident(offset)),
                                        id,
                                        va);
                            }
                        }));
            });

    /** shmem swap-in frees the slot at once, so the slot must have no other user. */
    static final Invariant SHMEM_SLOT_HAS_ONE_USER = Invariant.named("ShmemSlotHasOneUser")
            .says("A shmem swap slot has exactly one user.")
            .checkedBy((m, accounting, checks) -> {
                m.file().entries().forEach((offset, entry) -> {
                    if (entry instanceof FileEntry.Swapped s) {
                        checks.expect(m.users(s.slot()) == 1, offset);
                    }
                });
            });

    /** Shared memory cannot be wiped for only one of its users. */
    static final Invariant WIPE_ON_FORK_VMA_IS_PRIVATE = Invariant.named("WipeOnForkVmaIsPrivate")
            .says("A VM_WIPEONFORK VMA is private.")
            .risk("memory that {0} shares at {1} may be wiped for all its users")
            .checkedBy((m, accounting, checks) -> {
                m.mms()
                        .forEach((id, mm) -> mm.vmas().forEach((va, vma) -> {
                            if (vma.wipeOnFork()) {
                                checks.expect(!vma.shared(), id, va);
                            }
                        }));
            });

    private MappingInvariants() {}

    /** Present mappings plus migration entries. */
    private static int mappings(Machine m, Pfn page) {
        return m.mappings(page)
                + m.entries(
                        Pte.Migration.class, e -> m.migrationTarget(e.page()).equals(page));
    }

    /** The number of PTEs, migration entries and swap entries for the page. */
    private static int owners(Machine m, Pfn page) {
        SlotId slot = m.slotOf(page);
        return m.mappings(page)
                + m.entries(
                        Pte.Migration.class, e -> m.migrationTarget(e.page()).equals(page))
                + (slot == null ? 0 : m.users(slot));
    }

    private static boolean isWhole(Machine m, @Nullable Pfn page, int order) {
        return page != null
                && !m.free(page)
                && m.head(page).equals(page)
                && m.folio(page).order() == order;
    }

    private static boolean isOne(Mm mm, Va first, int pages) {
        Pte pte = mm.ptes().at(first);
        for (int i = 1; i < pages; i++) {
            Va va = first.plus(i);
            if (!ahead(pte, i).equals(mm.ptes().get(va))
                    || !Objects.equals(mm.vmas().get(first), mm.vmas().get(va))) {
                return false;
            }
        }
        return true;
    }

    /** The same PTE, advanced by {@code pages} pages. */
    private static Pte ahead(Pte pte, int pages) {
        if (pte instanceof Pte.Present p) {
            return p.withPage(p.page().plus(pages));
        }
        return pte instanceof Pte.Migration e ? new Pte.Migration(e.page().plus(pages), e.kind(), e.dirty()) : pte;
    }
}
