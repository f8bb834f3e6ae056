package dev.pagetwin.impl.path.large;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/** {@code mm/huge_memory.c}: page faults and migration for a transparent huge page (THP) that is mapped by a PMD. */
public class Pmd extends PmdOperations {
    public Pmd(Core k) {
        super(k);
    }

    // ---- fault

    /**
     * {@code do_huge_pmd_anonymous_page}: allocates a zeroed THP and maps it with a PMD. The tags are initialised when
     * the PMD is installed, not by the allocator.
     *
     * @param pfn the first frame of the THP, or {@link Ids#NO_PFN} to make the allocation fail with ENOMEM
     */
    public long fault(int mm, @VpnNo int va, @PfnNo int pfn) {
        int order = k.geometry.order();
        // A THP has the highest order that the model is configured for. If that is 0, there are no large folios.
        if (order == 0) {
            return ResultCode.rejected(Rejection.NOT_LARGE);
        }
        Rejection rejection = k.guards.canBeginLargeFault(mm, va, order, pfn);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (pfn == Ids.NO_PFN) {
            return ResultCode.failed(Errno.ENOMEM);
        }
        boolean tagged = VmaFlags.mte(k.mms.vma(mm, va));
        k.pages.alloc(pfn, order, /* zero= */ true, tagged, /* zeroTags= */ false);
        setExclusive(pfn, pmdPages(), /* value= */ true);
        addRmap(pfn, pmdPages());
        setPmd(mm, va, pmdPages(), PteCodec.present(pfn, Prot.RW, tagged, /* dirty= */ true));
        return ResultCode.OK;
    }

    // ---- split

    /**
     * {@code __split_huge_pmd}: replaces the PMD with one PTE for each page. The folio stays whole.
     *
     * @param freeze whether the new PTEs are migration entries, in preparation for a folio split. Migration must then
     *     hold the folio's lock already
     */
    public long split(int mm, @VpnNo int va, boolean freeze) {
        Rejection rejection = freeze ? requireIsolated(mm, va) : requirePmdStart(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        // To freeze, turn the PMD into a migration entry, which then splits into one migration entry for each page. A
        // pinned page must stay mapped, so its PMD is split into present PTEs even with freeze.
        if (freeze && !mapsPinnedPage(mm, va)) {
            installMigrationEntry(mm, va);
        }
        splitPmd(mm, va);
        return ResultCode.OK;
    }

    // ---- migration

    /**
     * {@code set_pmd_migration_entry}: replaces the PMD with a migration entry, or fails with EBUSY if the folio is
     * pinned. Unlike the code for a PTE, this does not call the arch hook {@code arch_unmap_one}.
     */
    public long unmap(int mm, @VpnNo int va) {
        Rejection rejection = requireIsolated(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (mapsPinnedPage(mm, va)) {
            return ResultCode.failed(Errno.EBUSY);
        }
        installMigrationEntry(mm, va);
        return ResultCode.OK;
    }

    private void installMigrationEntry(int mm, @VpnNo int va) {
        long pte = k.mms.pte(mm, va);
        @PfnNo int pfn = PteCodec.pfn(pte);
        int type = migrationType(pte, k.frames.anonExclusive(pfn));
        k.release.keepDirty(pte, pfn);
        k.mms.setPmd(mm, va, PteCodec.migration(pfn, type, PteCodec.isDirty(pte)));
        setExclusive(pfn, pmdPages(), /* value= */ false);
        removeRmap(pfn, pmdPages());
        k.release.put(pfn);
    }

    protected int migrationType(long pte, boolean exclusive) {
        if (PteCodec.prot(pte).writable()) {
            return PteCodec.MIGRATION_WRITE;
        }
        return exclusive ? PteCodec.MIGRATION_READ_EXCLUSIVE : PteCodec.MIGRATION_READ;
    }

    /**
     * {@code remove_migration_pmd}: replaces a PMD migration entry with a PMD mapping. Does not call
     * the arch hook {@code arch_do_swap_page}.
     */
    public long remap(int mm, @VpnNo int va) {
        Rejection rejection = requirePmdStart(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        for (int i = 0; i < pmdPages(); i++) {
            Rejection pageRejection = remapGuard(mm, Ids.vpn(va + i));
            if (pageRejection != null) {
                return ResultCode.rejected(pageRejection);
            }
        }
        long entry = k.mms.pte(mm, va);
        @PfnNo int pfn = migrationTarget(PteCodec.migrationPfn(entry));
        k.frames.get(pfn);
        if (PteCodec.migrationExclusive(entry)) {
            setExclusive(pfn, pmdPages(), /* value= */ true);
        }
        addRmap(pfn, pmdPages());
        setPmd(mm, va, pmdPages(), pmdAfterMigration(entry, pfn, k.mms.vma(mm, va)));
        return ResultCode.OK;
    }

    private @Nullable Rejection remapGuard(int mm, @VpnNo int va) {
        long entry = k.mms.pte(mm, va);
        if (!PteCodec.isMigration(entry)) {
            return Rejection.NOT_MIGRATING;
        }
        if (!VmaFlags.mapped(k.mms.vma(mm, va))) {
            return Rejection.NOT_MAPPED;
        }
        @PfnNo int pfn = PteCodec.migrationPfn(entry);
        // The step must wait while the folio has a migration destination that has not replaced it yet.
        if (k.frames.migrationTo(pfn) != Ids.NO_PFN && !k.frames.moved(pfn)) {
            return Rejection.NOT_MOVED;
        }
        // The step must wait if the new PMD would give access to tags that another thread is still initialising.
        boolean waits = k.mapping.waitsForTags(pmdAfterMigration(entry, migrationTarget(pfn), k.mms.vma(mm, va)));
        return waits ? Rejection.TAGS_LOCKED : null;
    }

    protected @PfnNo int migrationTarget(@PfnNo int pfn) {
        return k.frames.moved(pfn) ? k.frames.migrationTo(pfn) : pfn;
    }

    protected long pmdAfterMigration(long entry, @PfnNo int pfn, byte vma) {
        Prot allowedByEntry = PteCodec.migrationWritable(entry) ? Prot.RW : Prot.RO;
        Prot prot = VmaFlags.prot(vma).min(allowedByEntry);
        return PteCodec.present(pfn, prot, VmaFlags.mte(vma), PteCodec.migrationDirty(entry));
    }

    // ---- reuse

    /**
     * {@code do_huge_pmd_wp_page}: a write fault on a read-only PMD makes it writable without a copy, because no other
     * process uses the folio.
     */
    public long reuse(int mm, @VpnNo int va) {
        Rejection rejection = reuseGuard(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        long pte = k.mms.pte(mm, va);
        @PfnNo int pfn = PteCodec.pfn(pte);
        // To become exclusive, the folio must first leave the swap cache, which holds references to it.
        if (!k.frames.anonExclusive(pfn) && k.frames.inSwapCache(pfn)) {
            k.release.freeSwap(pfn);
        }
        setExclusive(pfn, pmdPages(), /* value= */ true);
        k.mms.setPmd(mm, va, PteCodec.present(pfn, Prot.RW, PteCodec.isTagged(pte), /* dirty= */ true));
        return ResultCode.OK;
    }

    private @Nullable Rejection reuseGuard(int mm, @VpnNo int va) {
        Rejection rejection = k.guards.canBeginFault(mm, va);
        if (rejection != null) {
            return rejection;
        }
        if (!VmaFlags.prot(k.mms.vma(mm, va)).writable()) {
            return Rejection.NOT_PERMITTED;
        }
        boolean isPmdStart = requirePmdStart(mm, va) == null;
        if (!isPmdStart) {
            return Rejection.NOT_PMD_MAPPED;
        }
        long pte = k.mms.pte(mm, va);
        if (!PteCodec.isPresent(pte)) {
            return Rejection.NOT_PRESENT;
        }
        if (PteCodec.prot(pte) != Prot.RO) {
            return Rejection.NOT_ACCESSIBLE;
        }
        @PfnNo int pfn = PteCodec.pfn(pte);
        return k.frames.anonExclusive(pfn) || hasSingleOwner(pfn) ? null : Rejection.SHARED;
    }

    /**
     * Whether the PMD holds the only reference to the folio. References of the swap cache are ignored if the folio can
     * be removed from the swap cache now.
     */
    protected boolean hasSingleOwner(@PfnNo int pfn) {
        boolean cached = k.frames.inSwapCache(pfn);
        int swapCacheReferences = cached ? pmdPages() : 0;
        boolean hasNoOtherReference = k.frames.refcount(pfn) == 1 + swapCacheReferences;
        return hasNoOtherReference && (!cached || k.release.canFreeSwap(pfn));
    }

    // ---- preconditions

    private @Nullable Rejection requirePmdStart(int mm, @VpnNo int va) {
        if (!k.mms.alive(mm)) {
            return Rejection.NO_SUCH_MM;
        }
        boolean isPmdStart = k.mms.isPmdMapped(mm, va) && k.mms.pmdStart(va) == va;
        return isPmdStart ? null : Rejection.NOT_PMD_MAPPED;
    }

    private @Nullable Rejection requireIsolated(int mm, @VpnNo int va) {
        Rejection rejection = requirePmdStart(mm, va);
        if (rejection != null) {
            return rejection;
        }
        long pte = k.mms.pte(mm, va);
        if (!PteCodec.isPresent(pte)) {
            return Rejection.NOT_PRESENT;
        }
        return k.frames.lock(PteCodec.pfn(pte)) == FolioLock.MIGRATION ? null : Rejection.NOT_ISOLATED;
    }

    /** Whether the page that is mapped at the address is exclusive and pinned, so that it must stay mapped there. */
    private boolean mapsPinnedPage(int mm, @VpnNo int va) {
        return k.mapping.isExclusiveAndPinned(PteCodec.pfn(k.mms.pte(mm, va)));
    }
}
