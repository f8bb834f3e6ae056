package dev.pagetwin.impl.arch.contpte;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.Frames;
import dev.pagetwin.spec.id.PfnNo;

/**
 * The part of arm64's contpte code that folds and unfolds blocks. {@link ContpteTables} decides when that happens.
 *
 * <p>A block may be folded only if its PTEs map consecutive, aligned pages of one folio, with equal attributes.
 *
 * <p>Many protected methods are very small, so that a test of the checker can plant a bug by overriding one decision.
 */
public abstract class FoldingPageTables extends PageTables {
    /** {@code CONT_PTES}: the number of PTEs in a block, a power of two. */
    final int blockSize;

    private final Frames frames;
    /** The architecture's hooks, which must see each PTE that folding or unfolding writes. */
    private final ArchHooks arch;

    FoldingPageTables(Geometry geometry, Frames frames, ArchHooks arch) {
        super(geometry);
        this.blockSize = geometry.cont();
        this.frames = frames;
        this.arch = arch;
    }

    final int offsetInBlock(int number) {
        return number & (blockSize - 1);
    }

    protected final int blockStart(int va) {
        return va & ~(blockSize - 1);
    }

    // ---- fold and unfold

    /**
     * {@code contpte_try_fold}: folds the block if the PTE that was just written is its last, and the whole block now
     * qualifies.
     */
    protected void tryFold(int mm, int va, long pte) {
        boolean mayCompleteBlock = isLastOfBlock(va) && mapsLastFrameOfBlock(pte) && isFoldable(pte);
        if (mayCompleteBlock && isOneFolio(mm, va, pte) && isUniform(mm, va, pte)) {
            convert(mm, va, pte, /* cont= */ true);
        }
    }

    /** A block size of 1 turns contpte off, so nothing qualifies. */
    protected boolean isLastOfBlock(int va) {
        return blockSize > 1 && offsetInBlock(va) == blockSize - 1;
    }

    /** True for a PTE that is not present, which has no frame to test. {@link #isFoldable} rejects it afterwards. */
    protected boolean mapsLastFrameOfBlock(long pte) {
        return !PteCodec.isPresent(pte) || offsetInBlock(PteCodec.pfn(pte)) == blockSize - 1;
    }

    /** Whether the PTE validly maps a page other than the zero page, and is not folded yet. */
    protected boolean isFoldable(long pte) {
        return PteCodec.isPresent(pte) && PteCodec.isValid(pte) && !PteCodec.isCont(pte);
    }

    /** Whether the folio mapped by the block's last PTE covers the whole block. */
    protected boolean isOneFolio(int mm, int va, long pte) {
        @PfnNo int head = frames.head(PteCodec.pfn(pte));
        int headVa = va - (PteCodec.pfn(pte) - head);
        // The folio has the last page of the block. So it covers the block if it starts no later than the block.
        return headVa <= blockStart(va);
    }

    /** Whether all PTEs of the block map consecutive PFNs and match, ignoring young, dirty and {@code PTE_CONT}. */
    protected boolean isUniform(int mm, int va, long pte) {
        for (int i = 0; i < blockSize; i++) {
            // va is the last address of the block, so walk backwards.
            if (!matches(readRaw(mm, va - i), PteCodec.advance(pte, -i))) {
                return false;
            }
        }
        return true;
    }

    protected boolean matches(long word, long expected) {
        return PteCodec.common(word) == PteCodec.common(expected);
    }

    /**
     * {@code contpte_try_unfold}: unfolds the block of {@code va} if it is folded, before one of its PTEs is written.
     */
    protected void tryUnfold(int mm, int va) {
        if (PteCodec.isCont(readRaw(mm, va))) {
            convert(mm, va, readRaw(mm, va), /* cont= */ false);
        }
    }

    /**
     * {@code contpte_convert}: folds the block of {@code va} if {@code cont}, and otherwise unfolds it. As
     * break-before-make requires, it clears all PTEs of the block, flushes the TLB, and writes them anew.
     *
     * @param pte the PTE at {@code va}, from which the others are derived
     */
    protected void convert(int mm, int va, long pte, boolean cont) {
        int first = blockStart(va);
        long pteOfFirstPage = PteCodec.advance(PteCodec.withoutCont(pte), first - va);
        long newFirstPte = cont ? PteCodec.withCont(pteOfFirstPage) : pteOfFirstPage;
        // Break: clear the block and flush it, keeping the young and dirty bits of all its PTEs.
        long newFirstPteWithFlags = clearBlock(mm, first, newFirstPte);
        flushBlock(mm, first);
        // Make: write the new PTEs.
        for (int i = 0; i < blockSize; i++) {
            syncTags(mm, first + i, PteCodec.advance(newFirstPte, i));
            write(mm, first + i, PteCodec.advance(newFirstPteWithFlags, i));
        }
    }

    /** Clears the contpte block. Returns {@code pte} plus the young and dirty bits of all the cleared PTEs. */
    protected long clearBlock(int mm, int first, long pte) {
        long gathered = pte;
        for (int i = first; i < first + blockSize; i++) {
            gathered = PteCodec.withFlagsOf(gathered, exchange(mm, i, PteCodec.NONE));
        }
        return gathered;
    }

    /** The TLB flush of break-before-make. */
    protected void flushBlock(int mm, int first) {
        reportFlush(mm, first, blockSize);
    }

    /**
     * Calls the {@code set_pte_at} hook for a PTE that {@link #convert} rewrites, as for any new PTE. The hook's job is
     * to initialise a page's memory tags, but here they are valid already, because the page was mapped before.
     */
    protected void syncTags(int mm, int va, long pte) {
        arch.setPte(mm, Ids.vpn(va), pte);
    }

    // ---- self-check

    /**
     * Describes the first PTE that breaks a rule of contpte, or returns an empty string. The messages number the rules.
     * I1: all PTEs of a block are folded, or none. I2: a folded block maps consecutive, aligned PFNs. I3: its PTEs have
     * equal attributes. I4: it lies in one folio. I5: only a valid PTE has {@code PTE_CONT}.
     */
    @Override
    public String malformed(int mm) {
        for (int va = 0; va < vas(); va++) {
            long word = readRaw(mm, va);
            boolean hasContBit = PteCodec.withoutCont(word) != word;
            if (!PteCodec.isValid(word) && hasContBit) {
                return "va " + va + ": I5: PTE_CONT in an invalid PTE";
            }
            if (PteCodec.isCont(word)) {
                String problem = describeMalformedBlock(mm, va, word);
                if (!problem.isEmpty()) {
                    return "va " + va + ": " + problem;
                }
            }
        }
        return "";
    }

    private String describeMalformedBlock(int mm, int va, long word) {
        int blockStart = blockStart(va);
        if (blockStart + blockSize > vas()) {
            return "I1: contpte block extends past the address space";
        }
        for (int i = blockStart; i < blockStart + blockSize; i++) {
            long pagePte = readRaw(mm, i);
            if (!PteCodec.isCont(pagePte)) {
                return "I1: PTE_CONT in only part of a contpte block";
            }
            // With consecutive PFNs, the difference of PFN and address is the same throughout the block.
            if (PteCodec.pfn(pagePte) - i != PteCodec.pfn(word) - va) {
                return "I2: contpte block has non-consecutive PFNs";
            }
            long withPfnOfWord = PteCodec.advance(pagePte, va - i);
            if (PteCodec.common(withPfnOfWord) != PteCodec.common(word)) {
                return "I3: PTEs of a contpte block differ in attributes or protection";
            }
        }
        int firstPfn = PteCodec.pfn(word) - (va - blockStart);
        if (offsetInBlock(firstPfn) != 0) {
            return "I2: contpte block starts at an unaligned PFN";
        }
        @PfnNo int head = frames.head(Ids.pfn(firstPfn));
        // The zero page belongs to no folio.
        boolean inOneFolio = head + frames.pages(head) >= firstPfn + blockSize && !PteCodec.isZero(word);
        return inOneFolio ? "" : "I4: contpte block spans several folios";
    }
}
