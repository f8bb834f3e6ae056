package dev.pagetwin.impl.path.shared;

import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.VpnNo;

/**
 * What the paths of all chapters do when they meet a PMD mapping in place of a PTE. They reach {@code large.Pmd}
 * through {@link Core#pmd}, so that a seeded bug in it affects them all.
 */
public interface PmdMappings {
    /** {@code __split_huge_pmd_locked}: replaces the PMD mapping with a PTE and a reference for each page. */
    void splitPmd(int mm, @VpnNo int va);

    /** {@code split_huge_pmd_if_needed}: splits a PMD mapping that lies partly inside the range and partly outside. */
    void splitAcross(int mm, @VpnNo int first, @VpnNo int last);

    void splitAtVmaBoundary(int mm, @VpnNo int first, @VpnNo int last);

    /** {@code zap_huge_pmd}: clears a present PMD or a PMD migration entry. */
    void zap(int mm, @VpnNo int va);

    /** {@code change_huge_pmd} for a present PMD. Initialises tags before they become accessible. */
    void change(int mm, @VpnNo int va, long pte);

    /** {@code pmd_mkold} and {@code pmd_mkclean}. */
    void clearYoungDirty(int mm, @VpnNo int va);

    /** {@code move_huge_pmd}: moves a present PMD or a PMD migration entry. */
    void move(int mm, @VpnNo int from, @VpnNo int to);

    /**
     * {@code copy_huge_pmd}: makes the mapping or migration entry read-only and non-exclusive in parent and child. If
     * the folio is pinned, splits the PMD instead and returns false.
     */
    boolean copy(int mm, int child, @VpnNo int va);

    /** How many references the mappings of a folio hold ({@code folio_mapcount}): one for each PTE and each PMD. */
    int mappingReferences(@PfnNo int pfn);
}
