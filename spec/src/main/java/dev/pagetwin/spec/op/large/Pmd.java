package dev.pagetwin.spec.op.large;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Ends.WORK;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.shared.AccessFlags;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.op.shared.Mapping;
import dev.pagetwin.spec.op.shared.MigrationEntries;
import dev.pagetwin.spec.op.shared.PmdMappings;
import dev.pagetwin.spec.op.shared.Release;
import dev.pagetwin.spec.state.Leaf;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The steps for a transparent huge page (THP) that one PMD maps. A THP has the largest folio order of the model. The
 * model stores a PMD mapping as one PTE for each page, plus a marker at the first address, called a {@link Leaf}.
 *
 * <p>Unmapping, fork, mprotect and mremap handle the whole mapping in one step. To unmap or remap a single page, the
 * kernel must split the mapping first. Either all pages of the THP are exclusive or none is, because Linux keeps
 * {@code PageAnonExclusive} only in the head page.
 */
public final class Pmd {
    private Pmd() {}

    /**
     * A write fault on an empty, aligned range allocates a zeroed THP. As {@code large.fault}, but one PMD maps the
     * folio.
     *
     * @param va the first page of the range
     * @param page the first frame to use, or null if no such folio can be allocated
     */
    @Operation(kernel = "do_huge_pmd_anonymous_page", text = "{mm} faults in THP {page} at {va}")
    public record Fault(MmId mm, Va va, @Nullable Pfn page) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            int order = m.bounds().order();
            // With a largest order of 0, the model has no THPs.
            return order == 0 ? NOT_LARGE : new Large.Fault(mm, va, order, page).guard(m);
        }

        @Override
        public Outcome step(Machine m) {
            int order = m.bounds().order();
            Outcome mappedByPtes = new Large.Fault(mm, va, order, page).step(m);
            if (page == null) {
                return mappedByPtes;
            }
            return Outcome.ok(withPmdMapping(mappedByPtes.machine(), new Leaf(order)));
        }

        private Machine withPmdMapping(Machine m, Leaf leaf) {
            return m.withMm(mm, m.mm(mm).withLeaf(va, leaf));
        }
    }

    /**
     * Splits a present or migration PMD into equivalent PTEs. Before a folio split it installs migration entries,
     * unless the page is pinned; no architecture hook is called for these. Locks: the page table lock.
     *
     * @param va the first page of the PMD mapping
     * @param freeze true to install migration entries, as before a folio split. False keeps the kind of entry
     */
    @Operation(kernel = "__split_huge_pmd", text = "the PMD of {mm} at {va} is split")
    public record Split(MmId mm, Va va, boolean freeze) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = PmdMappings.startsAt(m, mm, va);
            if (rejection != null || !freeze) {
                return rejection;
            }
            // Migration entries need a present mapping, of a folio that migration has locked.
            Pte.Present entry = m.mm(mm).present(va);
            return entry == null ? NOT_PRESENT : Guards.requireIsolatedBy(m, entry.page(), FolioLock.MIGRATION);
        }

        @Override
        public Outcome step(Machine m) {
            // A page that is exclusive and pinned must stay mapped, so it gets no migration entry.
            boolean getsMigrationEntries = freeze
                    && !Mapping.isExclusiveAndPinned(m, m.mm(mm).presentAt(va).page());
            Machine out = getsMigrationEntries ? PmdMappings.toMigrationEntries(m, mm, va) : m;
            return Outcome.ok(PmdMappings.split(out, mm, va));
        }
    }

    /**
     * Replaces an isolated folio's PMD mapping with a migration entry; EBUSY if it is pinned. No architecture hook is
     * called. Locks: folio lock and page table lock.
     *
     * @param va the first page of the PMD mapping
     */
    @Operation(kernel = "set_pmd_migration_entry", text = "the PMD of {mm} at {va} becomes a migration entry")
    public record Unmap(MmId mm, Va va) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return new Split(mm, va, /* freeze= */ true).guard(m);
        }

        @Override
        public Outcome step(Machine m) {
            if (Mapping.isExclusiveAndPinned(m, m.mm(mm).presentAt(va).page())) {
                return Outcome.failed(Errno.EBUSY, m);
            }
            return Outcome.ok(PmdMappings.toMigrationEntries(m, mm, va));
        }
    }

    /**
     * Restores a PMD mapping after migration, under the VMA's current permissions. Locks: the locks of both folios,
     * page table lock.
     *
     * @param va the first page of the PMD mapping
     */
    @Operation(kernel = "remove_migration_pmd", ends = WORK, text = "migration remaps the THP at {va} of {mm}")
    public record Remap(MmId mm, Va va) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = PmdMappings.startsAt(m, mm, va);
            if (rejection != null) {
                return rejection;
            }
            for (Va address : m.mm(mm).pagesAt(va)) {
                rejection = MigrationEntries.canRemapPteOrPmd(m, mm, address);
                if (rejection != null) {
                    return rejection;
                }
            }
            return null;
        }

        @Override
        public Outcome step(Machine m) {
            Machine out = m;
            for (Va address : m.mm(mm).pagesAt(va)) {
                // Remap each page's entry. The range keeps its Leaf, so the result is a PMD mapping again.
                out = new Migrate.Remap(mm, address).step(out).machine();
            }
            return Outcome.ok(out);
        }
    }

    /**
     * A write fault reuses a PMD-mapped THP with a single owner. If it is shared, the PMD is split instead and each
     * page is copied on write. Locks: {@code mmap_lock} (read); page table lock; for a folio that is not exclusive also
     * its lock.
     *
     * @param va the first page of the PMD mapping
     */
    @Operation(kernel = "do_huge_pmd_wp_page", text = "{mm} reuses its THP at {va}")
    public record Reuse(MmId mm, Va va) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = Guards.canBeginFault(m, mm, va);
            if (rejection != null) {
                return rejection;
            }
            Mm space = m.mm(mm);
            if (!space.vmas().at(va).prot().writable()) {
                return NOT_PERMITTED;
            }
            if (!space.leaves().has(va)) {
                return NOT_PMD_MAPPED;
            }
            Pte.Present entry = space.present(va);
            if (entry == null) {
                return NOT_PRESENT;
            }
            if (entry.prot() != Prot.RO) { // only a read-only PMD takes this fault
                return NOT_ACCESSIBLE;
            }
            return m.page(entry.page()).exclusive() || hasSingleOwner(m, entry.page()) ? null : SHARED;
        }

        /**
         * Whether the PMD mapping holds the folio's only reference. References of the swap cache, one for each page,
         * are ignored if the folio can be removed from there.
         */
        private static boolean hasSingleOwner(Machine m, Pfn page) {
            int cacheReferences = m.folio(page).cached() ? m.folio(page).pages() : 0;
            return m.references(page) == 1 + cacheReferences && (cacheReferences == 0 || Release.canFreeSwap(m, page));
        }

        @Override
        public Outcome step(Machine m) {
            Pfn page = m.mm(mm).presentAt(va).page();
            // A folio that is not exclusive yet must leave the swap cache before it becomes exclusive.
            Machine out = m.page(page).exclusive() ? m : Release.deleteFromSwapCache(m, page);
            for (Va address : m.mm(mm).pagesAt(va)) {
                Pte.Present entry = m.mm(mm).presentAt(address);
                out = out.withExclusive(entry.page(), true).withPte(mm, address, entry.withProt(Prot.RW));
            }
            return Outcome.ok(AccessFlags.markYoungAndDirty(out, mm, va));
        }
    }
}
