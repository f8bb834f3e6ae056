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
 * {@code mm/huge_memory.c}: transparent huge pages (THP) that are mapped by a PMD. A THP has the highest folio order
 * that the model is configured for, {@code k.geometry.order()}.
 *
 * <p>The model has no PMD level. It stores a PMD mapping as one PTE value for each page, and marks the range as
 * PMD-mapped. The mapping adds 1 to the mapcount of each page, but holds only one reference to the folio.
 *
 * <p>For example, a THP of 4 pages has the refcount 1 after {@link #fault}, and each of its pages has the mapcount 1.
 * After {@link #split}, four PTEs map it: the refcount is 4, and the mapcounts are still 1.
 *
 * <p>The steps are {@link #fault}, {@link #split}, {@link #unmap}, {@link #remap} and {@link #reuse}. The methods
 * marked {@code @Override} are helpers: zap, fork, mprotect and mremap call them when they meet a PMD.
 *
 * <p>{@code mm} is the number of an address space, and {@code va} a virtual page number. {@code k} is the kernel's
 * state ({@link Core}), of which this class uses:
 *
 * <ul>
 *   <li>{@code k.frames}: the page frames. {@code get} takes a reference, and {@code head} finds a folio's first page.
 *   <li>{@code k.mms}: the VMAs and page tables of all address spaces.
 *   <li>{@code k.guards}: preconditions that several steps share.
 *   <li>{@code k.pages}: the page allocator.
 *   <li>{@code k.mapping}: helpers that build and install PTEs.
 *   <li>{@code k.release}: helpers that drop references, and that add folios to the swap cache or remove them.
 *   <li>{@code k.arch}: the <em>arch hooks</em>, the architecture's code for memory tags, which is under test.
 *   <li>{@code k.geometry}: the sizes of the machine.
 * </ul>
 *
 * <p>A <em>step</em> is one atomic operation, and returns a {@link ResultCode}. It is <em>rejected</em>, and changes
 * nothing, if a precondition does not hold. A method that returns a {@code Rejection} returns that reason, or null if
 * the step may run. The small protected methods exist so that a subclass can override one with a deliberate bug, which
 * the checker must then find.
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

    /** Whether the page that is mapped at the address is exclusive and pinned, so that it must stay mapped there. */
    private boolean isExclusiveAndPinned(int mm, @VpnNo int va) {
        return k.mapping.staysExclusive(PteCodec.pfn(k.mms.pte(mm, va)));
    }

    /** The number of pages in a THP. */
    private int pmdPages() {
        return 1 << k.geometry.order();
    }

    /**
     * {@code set_pmd_at}: lets the arch hooks initialise the tags of each page, then installs the PMD.
     *
     * @param pte the value for the first page
     */
    protected void setPmd(int mm, @VpnNo int va, int pages, long pte) {
        // On some machines, a page must reserve memory for its tags before it can use them. If the PMD gives access to
        // tags and that reservation is missing, withStorageCheck makes the PMD inaccessible, so that an access faults.
        long entry = k.mapping.withStorageCheck(pte);
        for (int i = 0; i < pages; i++) {
            // advance(entry, i) is the entry with its PFN increased by i.
            syncTags(mm, Ids.vpn(va + i), PteCodec.advance(entry, i), i);
        }
        k.mms.setPmd(mm, va, entry);
    }

    /**
     * Calls the arch hook of {@code set_pte_at} for one page of the THP. The hook may initialise the page's tags.
     *
     * @param index the page's position in the THP. Only a subclass with a deliberate bug uses it
     */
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

    /**
     * {@code do_huge_pmd_anonymous_page}: allocates a zeroed THP and maps it with a PMD. The tags are initialised when
     * the PMD is installed, not by the allocator.
     *
     * @param pfn the first frame of the THP, or {@link Ids#NO_PFN} to make the allocation fail with ENOMEM
     */
    public long fault(int mm, @VpnNo int va, @PfnNo int pfn) {
        int order = k.geometry.order();
        // The model is configured without large folios.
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
        if (freeze && !isExclusiveAndPinned(mm, va)) {
            installMigrationEntry(mm, va);
        }
        splitPmd(mm, va);
        return ResultCode.OK;
    }

    /** {@code __split_huge_pmd_locked}: replaces the PMD around {@code va} with one PTE for each page. */
    @Override
    public void splitPmd(int mm, @VpnNo int va) {
        @VpnNo int first = k.mms.pmdStart(va);
        int pages = k.mms.pages(mm, va);
        long pte = k.mms.pte(mm, first);
        k.mms.clearPmd(mm, first);
        if (PteCodec.isPresent(pte)) {
            // If the PMD is dirty, mark the folio dirty.
            k.release.keepDirty(pte, PteCodec.pfn(pte));
            // The PMD held one reference, and each PTE now needs its own.
            takeReferences(PteCodec.pfn(pte), pages - 1);
        }
        for (int i = 0; i < pages; i++) {
            // ofPmd(pte, i) is the PTE, or the migration entry, for page i of the PMD.
            k.mms.setPte(mm, Ids.vpn(first + i), pteAfterSplit(PteCodec.ofPmd(pte, i), i));
        }
    }

    /** Takes {@code more} references on the folio, for the additional PTEs of a split PMD. */
    protected void takeReferences(@PfnNo int pfn, int more) {
        for (int i = 0; i < more; i++) {
            k.frames.get(pfn);
        }
    }

    /**
     * The PTE to install for the page at {@code index} after a split: {@code pte} unchanged, so that it has the PMD's
     * attributes. Only a subclass with a bug returns something else.
     */
    protected long pteAfterSplit(long pte, int index) {
        return pte;
    }

    /** Splits a PMD mapping that lies partly inside and partly outside the range from {@code first} to {@code last}. */
    @Override
    public void splitAcross(int mm, @VpnNo int first, @VpnNo int last) {
        if (k.mms.isPmdMapped(mm, first) && !pmdLiesWithin(/* va= */ first, first, last)) {
            splitPmd(mm, first);
        }
        if (k.mms.isPmdMapped(mm, last) && !pmdLiesWithin(/* va= */ last, first, last)) {
            splitPmd(mm, last);
        }
    }

    /** Called after the VMA flags of a range have changed. Splits the PMD at either end if it now spans two VMAs. */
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

    /** {@code zap_huge_pmd}: clears the PMD mapping or PMD migration entry that begins at {@code va}. */
    @Override
    public void zap(int mm, @VpnNo int va) {
        int pages = k.mms.pages(mm, va);
        long pte = k.mms.pte(mm, va);
        for (int i = 0; i < pages; i++) {
            k.arch.zapPte(mm, Ids.vpn(va + i), k.mms.pte(mm, Ids.vpn(va + i)));
            // If a page was pinned through this address, record that the address no longer maps it.
            k.mms.displacePin(mm, Ids.vpn(va + i));
        }
        k.mms.clearPmd(mm, va);
        if (PteCodec.isPresent(pte)) {
            removeRmap(PteCodec.pfn(pte), pages);
            // If that was the last mapping, the folio leaves the swap cache if it can.
            k.release.freeSwapCache(PteCodec.pfn(pte));
            k.release.put(PteCodec.pfn(pte));
        } else if (PteCodec.isMigration(pte)) {
            zapMigration(PteCodec.migrationPfn(pte));
        }
    }

    /** Does nothing, because a migration entry holds no reference. A subclass with a deliberate bug overrides this. */
    protected void zapMigration(@PfnNo int pfn) {}

    /** {@code change_huge_pmd}: installs the value {@code pte} that mprotect has computed for a present PMD. */
    @Override
    public void change(int mm, @VpnNo int va, long pte) {
        setPmd(mm, va, k.mms.pages(mm, va), pte);
    }

    /** Makes the PMD old and clean, for {@code MADV_FREE}. */
    @Override
    public void clearYoungDirty(int mm, @VpnNo int va) {
        k.mms.setPmd(mm, va, PteCodec.mkOld(PteCodec.clean(k.mms.pte(mm, va))));
    }

    /** {@code move_huge_pmd}: moves a PMD mapping or PMD migration entry for mremap. */
    @Override
    public void move(int mm, @VpnNo int from, @VpnNo int to) {
        int pages = k.mms.pages(mm, from);
        long pmd = k.mms.pte(mm, from);
        clearOld(mm, from);
        k.mms.setPmd(mm, to, pmd);
        for (int i = 0; i < pages; i++) {
            // If a page was pinned through the old address, record that this address no longer maps it.
            k.mms.displacePin(mm, Ids.vpn(from + i));
            k.arch.movePte(mm, Ids.vpn(from + i), Ids.vpn(to + i), PteCodec.ofPmd(pmd, i));
        }
    }

    /** {@code pmdp_huge_get_and_clear}: clears the PMD at the address that it is moved from. */
    protected void clearOld(int mm, @VpnNo int from) {
        k.mms.clearPmd(mm, from);
    }

    /**
     * {@code copy_huge_pmd}: shares the PMD with the child of a fork, copy-on-write. Returns false if the folio is
     * pinned. The PMD is then split instead, and the caller must copy its PTEs.
     */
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
        long childPmd = PteCodec.isPresent(shared) ? PteCodec.mkYoung(shared) : shared;
        k.mms.setPmd(child, va, childPmd);
        for (int i = 0; i < pages; i++) {
            k.arch.copyPte(mm, child, Ids.vpn(va + i), PteCodec.ofPmd(shared, i));
        }
        return true;
    }

    /** Clears {@code PageAnonExclusive} on each page, for a fork. */
    protected void clearExclusive(@PfnNo int pfn, int pages) {
        setExclusive(pfn, pages, false);
    }

    /** The PMD or migration entry that parent and child get in a fork: read-only and not exclusive. */
    protected long shared(long pte) {
        return PteCodec.isPresent(pte) ? PteCodec.wrprotect(pte) : PteCodec.migrationShared(pte);
    }

    // ---- migration

    /** Requires a present PMD whose folio is <em>isolated</em> for migration, which holds its lock and a reference. */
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
     * pinned. Unlike the code for a PTE, this does not call the arch hook {@code arch_unmap_one}.
     */
    public long unmap(int mm, @VpnNo int va) {
        Rejection rejection = requireIsolated(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (isExclusiveAndPinned(mm, va)) {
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
        // The step must wait while the folio has a migration destination that has not replaced it yet.
        if (k.frames.migrationTo(pfn) != Ids.NO_PFN && !k.frames.moved(pfn)) {
            return Rejection.NOT_MOVED;
        }
        // The step must wait if the new PMD would give access to tags that another thread is still initialising.
        boolean waits = k.mapping.waitsForTags(remapped(entry, migrationTarget(pfn), k.mms.vma(mm, va)));
        return waits ? Rejection.TAGS_LOCKED : null;
    }

    /** The page to map again: the migration's destination if that has replaced {@code pfn}, otherwise {@code pfn}. */
    protected @PfnNo int migrationTarget(@PfnNo int pfn) {
        return k.frames.moved(pfn) ? k.frames.migrationTo(pfn) : pfn;
    }

    /** The PMD to install: with the VMA's protection, and writable only if the migration entry was. */
    protected long remapped(long entry, @PfnNo int pfn, byte vma) {
        Prot allowedByEntry = PteCodec.migrationWritable(entry) ? Prot.RW : Prot.RO;
        Prot prot = VmaFlags.prot(vma).min(allowedByEntry);
        return PteCodec.present(pfn, prot, VmaFlags.mte(vma), PteCodec.migrationDirty(entry));
    }

    /** The number of references that the folio's mappings hold: one for each PTE and one for each PMD. */
    @Override
    public int mappings(@PfnNo int pfn) {
        int tailPages = k.frames.pages(pfn) - 1;
        int mapcountSum = k.frames.folioMapcount(pfn);
        if (tailPages == 0) {
            return mapcountSum;
        }
        // A PMD adds 1 to the mapcount of every page, but holds only one reference. So leave out its tail pages. For
        // example, one PMD and two PTEs on a THP of 4 pages give the sum 4 + 2, and hold 6 - 3 references.
        int pmds = k.mms.pmdMappingsOf(k.frames.head(pfn));
        return mapcountSum - tailPages * pmds;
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
        setExclusive(pfn, pmdPages(), true);
        k.mms.setPmd(mm, va, PteCodec.present(pfn, Prot.RW, PteCodec.isTagged(pte), /* dirty= */ true));
        return ResultCode.OK;
    }

    /** Requires a read-only PMD in a writable VMA, whose folio is exclusive or has no other user. */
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
}
