package dev.pagetwin.impl.path.large;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.impl.path.shared.PmdMappings;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * {@code mm/huge_memory.c}: transparent huge pages (THP) that are mapped by a PMD. A THP has the highest folio order of
 * the geometry.
 *
 * <p>The model has no PMD level. It stores a PMD mapping as one PTE value for each page, and marks the range as
 * PMD-mapped. The mapping adds 1 to the mapcount of each page, but holds only one reference to the folio.
 *
 * <p>The steps are {@link #fault}, {@link #split}, {@link #unmap}, {@link #remap} and {@link #reuse}. The methods of
 * {@link PmdMappings} serve zap, fork, mprotect and mremap when they meet a PMD.
 *
 * <p>{@code k} is the kernel's state ({@link Core}). A method that returns a {@code Rejection} returns null if its
 * preconditions hold. Small protected methods exist so that a seeded bug can override them.
 */
public class Pmd extends KernelPath implements PmdMappings {
    public Pmd(Core k) {
        super(k);
    }

    /** Requires that a PMD mapping or PMD migration entry begins at the address. */
    private @Nullable Rejection requirePmdStart(int mm, @VpnNo int va) {
        if (!k.mms.alive(mm)) {
            return Rejection.NO_SUCH_MM;
        }
        boolean isPmdStart = k.mms.isPmdMapped(mm, va) && k.mms.pmdStart(va) == va;
        return isPmdStart ? null : Rejection.NOT_PMD_MAPPED;
    }

    private int pmdPages() {
        return 1 << k.geometry.order();
    }

    /** {@code set_pmd_at}: synchronises each page's tags, then installs the PMD. */
    protected void setPmd(int mm, @VpnNo int va, int pages, long pte) {
        long entry = k.mapping.withStorageCheck(pte);
        for (int i = 0; i < pages; i++) {
            syncTags(mm, Ids.vpn(va + i), PteCodec.advance(entry, i), i);
        }
        k.mms.setPmd(mm, va, entry);
    }

    /** Calls the {@code set_pte_at} hook for the page at {@code index} in the THP. */
    protected void syncTags(int mm, @VpnNo int va, long pte, int index) {
        k.mapping.syncTags(mm, va, pte);
    }

    /** {@code folio_add_anon_rmap_pmd}: adds 1 to the mapcount of each page. */
    private void addRmap(@PfnNo int pfn, int pages) {
        for (int i = 0; i < pages; i++) {
            k.frames.addRmap(Ids.pfn(pfn + i));
        }
    }

    /** {@code folio_remove_rmap_pmd}: subtracts 1 from the mapcount of each page. */
    private void removeRmap(@PfnNo int pfn, int pages) {
        for (int i = 0; i < pages; i++) {
            k.frames.removeRmap(Ids.pfn(pfn + i));
        }
    }

    /** Sets {@code PageAnonExclusive} to {@code value} on every page. Linux stores it only in the head page. */
    protected void setExclusive(@PfnNo int pfn, int pages, boolean value) {
        for (int i = 0; i < pages; i++) {
            k.frames.setAnonExclusive(Ids.pfn(pfn + i), value);
        }
    }

    // ---- fault

    /** {@code do_huge_pmd_anonymous_page}: PMD-maps a zeroed THP, which initialises its tags. Can fail with ENOMEM. */
    public long fault(int mm, @VpnNo int va, @PfnNo int pfn) {
        int order = k.geometry.order();
        if (order == 0) {
            return ResultCode.rejected(Rejection.NOT_LARGE);
        }
        Rejection rejection = k.guards.largeFault(mm, va, order, pfn);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (pfn == Ids.NO_PFN) {
            return ResultCode.failed(Errno.ENOMEM);
        }
        boolean tagged = VmaFlags.mte(k.mms.vma(mm, va));
        k.pages.alloc(pfn, order, /* zero= */ true, tagged, /* zeroTags= */ false);
        setExclusive(pfn, pmdPages(), true);
        addRmap(pfn, pmdPages());
        setPmd(mm, va, pmdPages(), PteCodec.present(pfn, Prot.RW, tagged, /* dirty= */ true));
        return ResultCode.OK;
    }

    // ---- split

    /**
     * {@code __split_huge_pmd} as a step of its own: replaces the PMD with one PTE for each page. The folio stays
     * whole.
     *
     * @param freeze whether to install migration entries, in preparation for a folio split
     */
    public long split(int mm, @VpnNo int va, boolean freeze) {
        Rejection rejection = freeze ? requireIsolated(mm, va) : requirePmdStart(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        // A pinned page must stay exclusive, so it cannot get a migration entry.
        if (freeze && !k.mapping.staysExclusive(PteCodec.pfn(k.mms.pte(mm, va)))) {
            installMigrationEntry(mm, va);
        }
        splitPmd(mm, va);
        return ResultCode.OK;
    }

    @Override
    public void splitPmd(int mm, @VpnNo int va) {
        @VpnNo int first = k.mms.pmdStart(va);
        int pages = k.mms.pages(mm, va);
        long pte = k.mms.pte(mm, first);
        k.mms.clearPmd(mm, first);
        if (PteCodec.isPresent(pte)) {
            k.release.keepDirty(pte, PteCodec.pfn(pte));
            // The PMD held one reference, and each PTE now needs its own.
            getMappings(PteCodec.pfn(pte), pages - 1);
        }
        for (int i = 0; i < pages; i++) {
            k.mms.setPte(mm, Ids.vpn(first + i), pteAfterSplit(PteCodec.ofPmd(pte, i), i));
        }
    }

    /** Takes the references for the additional PTEs of a split PMD. */
    protected void getMappings(@PfnNo int pfn, int more) {
        for (int i = 0; i < more; i++) {
            k.frames.get(pfn);
        }
    }

    /** The PTE of the page at {@code index} after a split. It inherits the PMD's attributes. */
    protected long pteAfterSplit(long pte, int index) {
        return pte;
    }

    @Override
    public void splitAcross(int mm, @VpnNo int first, @VpnNo int last) {
        if (k.mms.isPmdMapped(mm, first) && !pmdLiesWithin(first, first, last)) {
            splitPmd(mm, first);
        }
        if (k.mms.isPmdMapped(mm, last) && !pmdLiesWithin(last, first, last)) {
            splitPmd(mm, last);
        }
    }

    @Override
    public void splitAtVmaBoundary(int mm, @VpnNo int first, @VpnNo int last) {
        splitAtVmaBoundary(mm, first);
        splitAtVmaBoundary(mm, last);
    }

    /** Splits the PMD around {@code va} if its pages no longer all have the same VMA flags. */
    private void splitAtVmaBoundary(int mm, @VpnNo int va) {
        // vmaRunLength counts the consecutive pages that have the same VMA flags.
        if (k.mms.isPmdMapped(mm, va) && k.mms.vmaRunLength(mm, k.mms.pmdStart(va), pmdPages()) < pmdPages()) {
            splitPmd(mm, va);
        }
    }

    /** Whether the PMD around {@code va} lies wholly in the range from {@code first} to {@code last}. */
    private boolean pmdLiesWithin(@VpnNo int va, @VpnNo int first, @VpnNo int last) {
        @VpnNo int start = k.mms.pmdStart(va);
        return start >= first && start + pmdPages() - 1 <= last;
    }

    // ---- whole-PMD helpers

    @Override
    public void zap(int mm, @VpnNo int va) {
        int pages = k.mms.pages(mm, va);
        long pte = k.mms.pte(mm, va);
        for (int i = 0; i < pages; i++) {
            k.arch.zapPte(mm, Ids.vpn(va + i), k.mms.pte(mm, Ids.vpn(va + i)));
            // Note that a page pinned at this address is no longer mapped here.
            k.mms.displacePin(mm, Ids.vpn(va + i));
        }
        k.mms.clearPmd(mm, va);
        if (PteCodec.isPresent(pte)) {
            removeRmap(PteCodec.pfn(pte), pages);
            k.release.freeSwapCache(PteCodec.pfn(pte));
            k.release.put(PteCodec.pfn(pte));
        } else if (PteCodec.isMigration(pte)) {
            zapMigration(PteCodec.migrationPfn(pte));
        }
    }

    /** Does nothing: a migration entry holds no reference. */
    protected void zapMigration(@PfnNo int pfn) {}

    @Override
    public void change(int mm, @VpnNo int va, long pte) {
        setPmd(mm, va, k.mms.pages(mm, va), pte);
    }

    @Override
    public void clearYoungDirty(int mm, @VpnNo int va) {
        k.mms.setPmd(mm, va, PteCodec.mkOld(PteCodec.clean(k.mms.pte(mm, va))));
    }

    @Override
    public void move(int mm, @VpnNo int from, @VpnNo int to) {
        int pages = k.mms.pages(mm, from);
        long pmd = k.mms.pte(mm, from);
        clearOld(mm, from);
        k.mms.setPmd(mm, to, pmd);
        for (int i = 0; i < pages; i++) {
            k.mms.displacePin(mm, Ids.vpn(from + i));
            k.arch.movePte(mm, Ids.vpn(from + i), Ids.vpn(to + i), PteCodec.ofPmd(pmd, i));
        }
    }

    /** {@code pmdp_huge_get_and_clear} at the source address. */
    protected void clearOld(int mm, @VpnNo int from) {
        k.mms.clearPmd(mm, from);
    }

    @Override
    public boolean copy(int mm, int child, @VpnNo int va) {
        long pte = k.mms.pte(mm, va);
        int pages = k.mms.pages(mm, va);
        if (PteCodec.isPresent(pte)) {
            if (k.mapping.staysExclusive(PteCodec.pfn(pte))) {
                // A pinned THP cannot be shared. Fork goes on with its PTEs instead.
                splitPmd(mm, va);
                return false;
            }
            k.frames.get(PteCodec.pfn(pte));
            clearExclusive(PteCodec.pfn(pte), pages);
            addRmap(PteCodec.pfn(pte), pages);
        }
        long shared = shared(pte);
        k.mms.setPmd(mm, va, shared);
        k.mms.setPmd(child, va, PteCodec.isPresent(shared) ? PteCodec.mkYoung(shared) : shared);
        for (int i = 0; i < pages; i++) {
            k.arch.copyPte(mm, child, Ids.vpn(va + i), PteCodec.ofPmd(shared, i));
        }
        return true;
    }

    protected void clearExclusive(@PfnNo int pfn, int pages) {
        setExclusive(pfn, pages, false);
    }

    /** The PMD or migration entry that parent and child get in a fork: read-only and not exclusive. */
    protected long shared(long pte) {
        return PteCodec.isPresent(pte) ? PteCodec.wrprotect(pte) : PteCodec.migrationShared(pte);
    }

    // ---- migration

    /** Requires a present PMD whose folio migration has isolated. */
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

    /**
     * {@code set_pmd_migration_entry}: replaces the PMD with a migration entry, or fails with EBUSY if the folio is
     * pinned. Unlike the path for a PTE, it does not call {@code arch_unmap_one}.
     */
    public long unmap(int mm, @VpnNo int va) {
        Rejection rejection = requireIsolated(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (k.mapping.staysExclusive(PteCodec.pfn(k.mms.pte(mm, va)))) {
            return ResultCode.failed(Errno.EBUSY);
        }
        installMigrationEntry(mm, va);
        return ResultCode.OK;
    }

    /** Replaces the present PMD with a migration entry, and drops its mapping and its reference. */
    private void installMigrationEntry(int mm, @VpnNo int va) {
        long pte = k.mms.pte(mm, va);
        @PfnNo int pfn = PteCodec.pfn(pte);
        int type = migrationType(pte, k.frames.anonExclusive(pfn));
        k.release.keepDirty(pte, pfn);
        k.mms.setPmd(mm, va, PteCodec.migration(pfn, type, PteCodec.isDirty(pte)));
        setExclusive(pfn, pmdPages(), false);
        removeRmap(pfn, pmdPages());
        k.release.put(pfn);
    }

    /** The migration entry type, which encodes writability and exclusivity. */
    protected int migrationType(long pte, boolean exclusive) {
        if (PteCodec.prot(pte).writable()) {
            return PteCodec.MIGRATION_WRITE;
        }
        return exclusive ? PteCodec.MIGRATION_READ_EXCLUSIVE : PteCodec.MIGRATION_READ;
    }

    /**
     * {@code remove_migration_pmd}: replaces a PMD migration entry with a PMD mapping. Does not call
     * {@code arch_do_swap_page}.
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
            setExclusive(pfn, pmdPages(), true);
        }
        addRmap(pfn, pmdPages());
        setPmd(mm, va, pmdPages(), remapped(entry, pfn, k.mms.vma(mm, va)));
        return ResultCode.OK;
    }

    /** Requires that one page of a PMD migration entry can be remapped now. */
    private @Nullable Rejection remapGuard(int mm, @VpnNo int va) {
        long entry = k.mms.pte(mm, va);
        if (!PteCodec.isMigration(entry)) {
            return Rejection.NOT_MIGRATING;
        }
        if (!VmaFlags.mapped(k.mms.vma(mm, va))) {
            return Rejection.NOT_MAPPED;
        }
        @PfnNo int pfn = PteCodec.migrationPfn(entry);
        // Migration has a destination, but has neither committed the move nor undone it.
        if (k.frames.migrationTo(pfn) != Ids.NO_PFN && !k.frames.moved(pfn)) {
            return Rejection.NOT_MOVED;
        }
        boolean waits = k.mapping.waitsForTags(remapped(entry, migrationTarget(pfn), k.mms.vma(mm, va)));
        return waits ? Rejection.TAGS_LOCKED : null;
    }

    /** The page to remap: the destination after a successful move, otherwise the source. */
    protected @PfnNo int migrationTarget(@PfnNo int pfn) {
        return k.frames.moved(pfn) ? k.frames.migrationTo(pfn) : pfn;
    }

    /** The PMD to install: with the VMA's protection, and writable only if the migration entry was. */
    protected long remapped(long entry, @PfnNo int pfn, byte vma) {
        Prot prot = VmaFlags.prot(vma).min(PteCodec.migrationWritable(entry) ? Prot.RW : Prot.RO);
        return PteCodec.present(pfn, prot, VmaFlags.mte(vma), PteCodec.migrationDirty(entry));
    }

    @Override
    public int mappings(@PfnNo int pfn) {
        int tailPages = k.frames.pages(pfn) - 1;
        int mapped = k.frames.folioMapcount(pfn);
        // A PMD is counted in the mapcount of every page, but holds only one reference.
        return tailPages == 0 ? mapped : mapped - tailPages * k.mms.pmdMappingsOf(k.frames.head(pfn));
    }

    // ---- reuse

    /** {@code do_huge_pmd_wp_page}: makes the PMD writable for the folio's sole owner. */
    public long reuse(int mm, @VpnNo int va) {
        Rejection rejection = reuseGuard(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        long pte = k.mms.pte(mm, va);
        @PfnNo int pfn = PteCodec.pfn(pte);
        if (!k.frames.anonExclusive(pfn) && k.frames.inSwapCache(pfn)) {
            k.release.freeSwap(pfn);
        }
        setExclusive(pfn, pmdPages(), true);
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

    /** Whether the PMD mapping is the only reference, apart from removable swap cache references. */
    protected boolean hasSingleOwner(@PfnNo int pfn) {
        boolean cached = k.frames.inSwapCache(pfn);
        int swapCacheReferences = cached ? pmdPages() : 0;
        return k.frames.refcount(pfn) == 1 + swapCacheReferences && (!cached || k.release.canFreeSwap(pfn));
    }
}
