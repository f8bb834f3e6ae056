package dev.pagetwin.impl.path.large;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.impl.path.shared.PmdMappings;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.VpnNo;

/**
 * What zap, fork, mprotect and mremap do when they meet a PMD that maps a transparent huge page (THP): they handle the
 * PMD whole, or split it into PTEs.
 *
 * <p>The model has no PMD level. It stores a PMD mapping as one PTE value for each page, and marks the range as
 * PMD-mapped. The mapping adds 1 to the mapcount of each page, but holds only one reference to the folio. For example,
 * a THP of 4 pages with one PMD has the refcount 1, and each of its pages has the mapcount 1. After {@link #splitPmd},
 * four PTEs map it: the refcount is 4, and the mapcounts are still 1.
 */
public abstract class PmdOperations extends KernelPath implements PmdMappings {
    PmdOperations(Core k) {
        super(k);
    }

    // ---- splitting a PMD

    /** {@code __split_huge_pmd_locked}: replaces the PMD around {@code va} with one PTE for each page. */
    @Override
    public void splitPmd(int mm, @VpnNo int va) {
        @VpnNo int first = k.mms.pmdStart(va);
        int pages = k.mms.pages(mm, va);
        long pte = k.mms.pte(mm, first);
        k.mms.clearPmd(mm, first);
        if (PteCodec.isPresent(pte)) {
            k.release.keepDirty(pte, PteCodec.pfn(pte));
            // The PMD held one reference, and each PTE now needs its own.
            takeReferences(PteCodec.pfn(pte), pages - 1);
        }
        for (int i = 0; i < pages; i++) {
            k.mms.setPte(mm, Ids.vpn(first + i), pteAfterSplit(PteCodec.ofPmd(pte, i), i));
        }
    }

    protected void takeReferences(@PfnNo int pfn, int more) {
        for (int i = 0; i < more; i++) {
            k.frames.get(pfn);
        }
    }

    /** The PTE keeps the PMD's attributes. Only a seeded bug returns something else. */
    protected long pteAfterSplit(long pte, int index) {
        return pte;
    }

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
        splitIfInTwoVmas(mm, first);
        splitIfInTwoVmas(mm, last);
    }

    private void splitIfInTwoVmas(int mm, @VpnNo int va) {
        if (k.mms.isPmdMapped(mm, va) && k.mms.vmaRunLength(mm, k.mms.pmdStart(va), pmdPages()) < pmdPages()) {
            splitPmd(mm, va);
        }
    }

    private boolean pmdLiesWithin(@VpnNo int va, @VpnNo int first, @VpnNo int last) {
        @VpnNo int start = k.mms.pmdStart(va);
        return start >= first && start + pmdPages() - 1 <= last;
    }

    // ---- handling a PMD whole

    /** {@code zap_huge_pmd}: clears the PMD mapping or PMD migration entry that begins at {@code va}. */
    @Override
    public void zap(int mm, @VpnNo int va) {
        int pages = k.mms.pages(mm, va);
        long pte = k.mms.pte(mm, va);
        for (int i = 0; i < pages; i++) {
            k.arch.zapPte(mm, Ids.vpn(va + i), k.mms.pte(mm, Ids.vpn(va + i)));
            k.mms.pins().markUnmapped(mm, Ids.vpn(va + i));
        }
        k.mms.clearPmd(mm, va);
        if (PteCodec.isPresent(pte)) {
            removeRmap(PteCodec.pfn(pte), pages);
            k.release.freeSwapIfUnmapped(PteCodec.pfn(pte));
            k.release.put(PteCodec.pfn(pte));
        } else if (PteCodec.isMigration(pte)) {
            zapMigration(PteCodec.migrationPfn(pte));
        }
    }

    /** A migration entry holds no reference. Only a seeded bug does something here. */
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
            k.mms.pins().markUnmapped(mm, Ids.vpn(from + i));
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
            if (k.mapping.isExclusiveAndPinned(PteCodec.pfn(pte))) {
                splitPmd(mm, va);
                return false;
            }
            k.frames.get(PteCodec.pfn(pte));
            clearExclusive(PteCodec.pfn(pte), pages);
            addRmap(PteCodec.pfn(pte), pages);
        }
        long shared = asShared(pte);
        k.mms.setPmd(mm, va, shared);
        long childPmd = PteCodec.isPresent(shared) ? PteCodec.mkYoung(shared) : shared;
        k.mms.setPmd(child, va, childPmd);
        for (int i = 0; i < pages; i++) {
            k.arch.copyPte(mm, child, Ids.vpn(va + i), PteCodec.ofPmd(shared, i));
        }
        return true;
    }

    protected void clearExclusive(@PfnNo int pfn, int pages) {
        setExclusive(pfn, pages, false);
    }

    protected long asShared(long pte) {
        return PteCodec.isPresent(pte) ? PteCodec.wrprotect(pte) : PteCodec.migrationShared(pte);
    }

    // ---- helpers

    /** The number of references that the folio's mappings hold: one for each PTE and one for each PMD. */
    @Override
    public int mappingReferences(@PfnNo int pfn) {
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

    int pmdPages() {
        return 1 << k.geometry.order();
    }

    /**
     * {@code set_pmd_at}: lets the arch hooks initialise the tags of each page, then installs the PMD.
     *
     * @param pte the value for the first page
     */
    protected void setPmd(int mm, @VpnNo int va, int pages, long pte) {
        // Without tag storage, withStorageCheck makes a PMD that exposes tags inaccessible, so that an access faults.
        long entry = k.mapping.withStorageCheck(pte);
        for (int i = 0; i < pages; i++) {
            syncTags(mm, Ids.vpn(va + i), PteCodec.advance(entry, i), i);
        }
        k.mms.setPmd(mm, va, entry);
    }

    /**
     * Calls the arch hook of {@code set_pte_at} for one page of the THP.
     *
     * @param index the page's position in the THP. Only a subclass with a deliberate bug uses it
     */
    protected void syncTags(int mm, @VpnNo int va, long pte, int index) {
        k.mapping.syncTags(mm, va, pte);
    }

    /** {@code folio_add_anon_rmap_pmd}: adds 1 to the mapcount of each page. */
    void addRmap(@PfnNo int pfn, int pages) {
        for (int i = 0; i < pages; i++) {
            k.frames.addRmap(Ids.pfn(pfn + i));
        }
    }

    /** {@code folio_remove_rmap_pmd}: subtracts 1 from the mapcount of each page. */
    void removeRmap(@PfnNo int pfn, int pages) {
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
}
