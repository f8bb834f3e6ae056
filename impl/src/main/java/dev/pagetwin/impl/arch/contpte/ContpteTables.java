package dev.pagetwin.impl.arch.contpte;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.RepError;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.Frames;
import dev.pagetwin.spec.id.VpnNo;

/**
 * The PTE accessors of arm64, which hide its contpte optimisation from core mm. If a block maps consecutive pages of
 * one folio when its last PTE is set, the accessors fold it. Before a part of the block changes in more than young or
 * dirty, they unfold it.
 *
 * <p>Hardware may set the young and dirty bits in any PTE of a folded block, so {@link #get} gathers these bits from
 * the whole block. The inherited {@link #readRaw} does not: it returns a word, which is one PTE as it is stored.
 *
 * <p>For example, with blocks of 4 PTEs, a folio in the frames 8 to 11 is mapped at the addresses 4 to 7. C stands for
 * {@code PTE_CONT}, and D for dirty:
 *
 * <pre>
 * va                           4      5      6      7
 * after set() of 4, 5 and 6    8      9      10     -
 * after set() of 7             8 C    9 C    10 C   11 C    the last PTE folds the block
 * after a store to 5           8 C    9 CD   10 C   11 C    get() now says dirty for all four
 * after getAndClear() of 6     8 D    9 D    -      11 D    unfolding has spread the dirty bit
 * </pre>
 *
 * <p>In Linux, core mm flushes the TLB after it has called an accessor. Here the accessor does that, by reporting the
 * flush to the checker with {@link #reportFlush}. Many protected methods are very small, so that a subclass can
 * override one decision, to model another version of contpte or to plant a bug.
 */
public class ContpteTables extends FoldingPageTables {
    /**
     * A planted bug may leave a block malformed for good. The lockless reader then gives up after this many retries, so
     * that the checker can report the bug instead of hanging.
     */
    private static final int MAX_LOCKLESS_RETRIES = 16;

    public ContpteTables(Geometry geometry, Frames frames, ArchHooks arch) {
        super(geometry, frames, arch);
    }

    // ---- one PTE

    @Override
    public long get(int mm, @VpnNo int va) {
        long word = readRaw(mm, va);
        return PteCodec.isCont(word) ? withFlagsOfBlock(mm, va, word) : PteCodec.canonical(word);
    }

    /** {@code contpte_ptep_get}: gathers young and dirty from the whole block. Keeps {@code PTE_CONT}. */
    protected long withFlagsOfBlock(int mm, int va, long word) {
        long pte = word;
        for (int i = blockStart(va); i < blockStart(va) + blockSize; i++) {
            pte = PteCodec.withFlagsOf(pte, readRaw(mm, i));
        }
        return PteCodec.canonical(pte);
    }

    /**
     * {@code contpte_ptep_get_lockless}: gathers young and dirty without the page table lock. Another CPU may change
     * the block meanwhile, so the reader starts again whenever a neighbour does not match the PTE that it read first.
     */
    @Override
    public long getLockless(int mm, @VpnNo int va) {
        long pte = readRaw(mm, va);
        int neighbourVa = blockStart(va);
        int retries = 0;
        while (PteCodec.isCont(pte) && neighbourVa < blockStart(va) + blockSize) {
            long neighbour = readRaw(mm, neighbourVa);
            long expectedNeighbour = PteCodec.advance(pte, neighbourVa - va);
            if (isOfSameBlock(neighbour, expectedNeighbour)) {
                pte = PteCodec.withFlagsOf(pte, neighbour);
                neighbourVa++;
            } else if (++retries == MAX_LOCKLESS_RETRIES) {
                return PteCodec.NONE;
            } else {
                pte = readRaw(mm, va);
                neighbourVa = blockStart(va);
            }
        }
        return pte;
    }

    protected boolean isOfSameBlock(long neighbour, long expected) {
        return PteCodec.isCont(neighbour) && PteCodec.common(neighbour) == PteCodec.common(expected);
    }

    @Override
    public long getAndClear(int mm, @VpnNo int va) {
        tryUnfold(mm, va);
        return super.getAndClear(mm, va);
    }

    @Override
    public void set(int mm, @VpnNo int va, long pte) {
        tryUnfold(mm, va);
        long word = withoutCopiedCont(pte);
        // Break-before-make: clear and flush the old PTE first, if this change requires it.
        breakBeforeMake(mm, va, word);
        write(mm, va, word);
        tryFold(mm, va, word);
        reportFlush(mm, va, 1);
    }

    /** {@code pte_mknoncont}: a PTE read from a contpte block must not carry {@code PTE_CONT} to its new location. */
    protected long withoutCopiedCont(long pte) {
        return PteCodec.withoutCont(pte);
    }

    @Override
    public void setAccessFlags(int mm, @VpnNo int va, long pte) {
        if (!PteCodec.isCont(readRaw(mm, va))) {
            super.setAccessFlags(mm, va, withoutCopiedCont(pte));
            return;
        }
        if (wholeBlockAllows(mm, va, pte)) {
            return;
        }
        if (PteCodec.prot(readRaw(mm, va)) == PteCodec.prot(pte)) {
            // Only young or dirty changes. Set them in every PTE, so that the block stays folded.
            for (int i = blockStart(va); i < blockStart(va) + blockSize; i++) {
                update(mm, i, word -> PteCodec.withFlagsOf(word, pte));
            }
            flushAfterSettingFlags(mm, va);
        } else {
            // The protection of one page changes.
            tryUnfold(mm, va);
            super.setAccessFlags(mm, va, withoutCopiedCont(pte));
        }
    }

    /**
     * Whether every PTE of the block already has the protection of {@code pte}, and is young and dirty if {@code pte}
     * is. Checking only the PTE at {@code va} is not enough, because hardware may read any PTE of the block.
     */
    protected boolean wholeBlockAllows(int mm, int va, long pte) {
        for (int i = blockStart(va); i < blockStart(va) + blockSize; i++) {
            long word = readRaw(mm, i);
            boolean hasSameAccess =
                    PteCodec.prot(word) == PteCodec.prot(pte) && PteCodec.permits(word) == PteCodec.permits(pte);
            boolean lacksDirty = PteCodec.isDirty(pte) && !PteCodec.isDirty(word);
            boolean lacksYoung = PteCodec.isYoung(pte) && !PteCodec.isYoung(word);
            if (!hasSameAccess || lacksDirty || lacksYoung) {
                return false;
            }
        }
        return true;
    }

    protected void flushAfterSettingFlags(int mm, int va) {
        reportFlush(mm, blockStart(va), blockSize);
    }

    /** The hardware's update on a write. It changes only this one PTE, and leaves the block folded. */
    @Override
    public void hardwareDirty(int mm, @VpnNo int va) {
        words()[at(mm, va)] = PteCodec.hardwareDirty(readRaw(mm, va));
    }

    /**
     * The hardware's update on a read. If a PTE of the folded block is young already, the block may be in the TLB.
     * Hardware then does not look at the page table, and so sets no bit.
     */
    @Override
    public void hardwareYoung(int mm, @VpnNo int va) {
        if (!PteCodec.isCont(readRaw(mm, va)) || !anyYoung(mm, blockStart(va))) {
            super.hardwareYoung(mm, va);
        }
    }

    protected boolean anyYoung(int mm, int first) {
        for (int i = first; i < first + blockSize; i++) {
            if (PteCodec.isYoung(readRaw(mm, i))) {
                return true;
            }
        }
        return false;
    }

    /** A block size of 1 turns contpte off. */
    @Override
    public boolean folds() {
        return blockSize > 1;
    }

    /** The number of PTEs from {@code va} to the end of its block if that is folded, and otherwise 1. */
    @Override
    public int batchHint(int mm, @VpnNo int va) {
        return PteCodec.isCont(readRaw(mm, va)) ? blockStart(va) + blockSize - va : 1;
    }

    // ---- several PTEs

    /**
     * Writes the PTEs of a range. Blocks that lie wholly inside the range are written folded, if they qualify. The PTEs
     * before and after these blocks are written without {@code PTE_CONT}.
     *
     * @throws RepError if a PTE of the range is populated
     */
    @Override
    public void setAll(int mm, @VpnNo int va, long pte, int count) {
        // An empty PTE is 0, so the OR of all PTEs is 0 only if all are empty.
        long existingBits = PteCodec.NONE;
        for (int i = va; i < va + count; i++) {
            existingBits |= readRaw(mm, i);
        }
        if (existingBits != PteCodec.NONE) {
            throw new RepError("set_ptes over a populated PTE, count " + count + " from va " + va);
        }
        long word = PteCodec.withoutCont(pte);
        // Folding needs the address and the PFN to have the same offset in a block.
        boolean alignedAlike = offsetInBlock(va - PteCodec.pfn(pte)) == 0;
        boolean canFold = blockSize > 1 && alignedAlike && isFoldable(word);
        int end = va + count;
        // The range, shrunk to block boundaries. With blocks of 4 PTEs, the range 3 to 12 has the folded part 4 to 11.
        int startRoundedUp = blockStart(va + blockSize - 1);
        int endRoundedDown = blockStart(end);
        int foldedStart = canFold ? Math.min(startRoundedUp, end) : end;
        int foldedEnd = Math.max(foldedStart, endRoundedDown);
        long firstFolded = PteCodec.withCont(PteCodec.advance(word, foldedStart - va));
        super.setAll(mm, va, word, foldedStart - va);
        super.setAll(mm, Ids.vpn(foldedStart), firstFolded, foldedEnd - foldedStart);
        super.setAll(mm, Ids.vpn(foldedEnd), PteCodec.advance(word, foldedEnd - va), end - foldedEnd);
    }

    @Override
    public long getAndClearAll(int mm, @VpnNo int va, int count) {
        unfoldToClear(mm, va, count);
        return super.getAndClearAll(mm, va, count);
    }

    protected void unfoldToClear(int mm, int va, int count) {
        unfoldEnds(mm, va, count);
    }

    protected void unfoldToProtect(int mm, int va, int count) {
        unfoldEnds(mm, va, count);
    }

    /** {@code contpte_try_unfold_partial}: unfolds partly covered blocks at both ends of the range. */
    protected void unfoldEnds(int mm, int va, int count) {
        boolean startsInsideBlock = blockStart(va) != va;
        if (startsInsideBlock) {
            tryUnfold(mm, va);
        }
        unfoldLastBlock(mm, va, count);
    }

    protected void unfoldLastBlock(int mm, int va, int count) {
        boolean endsInsideBlock = blockStart(va + count) != va + count;
        if (endsInsideBlock) {
            tryUnfold(mm, va + count - 1);
        }
    }

    @Override
    public void wrprotectAll(int mm, @VpnNo int va, int count) {
        wrprotectBlocks(mm, va, count);
    }

    /** {@code contpte_wrprotect_ptes}: unfolds only partly covered blocks. */
    protected final void wrprotectBlocks(int mm, @VpnNo int va, int count) {
        unfoldToProtect(mm, va, count);
        for (int i = va; i < va + count; i++) {
            update(mm, i, this::wrprotected);
        }
        reportFlush(mm, va, count);
    }

    /**
     * {@code pte_wrprotect}: the read-only form of a raw PTE. It stays dirty if it was dirty, and folded if it was
     * folded.
     */
    protected long wrprotected(long word) {
        long pte = PteCodec.wrprotect(word);
        return PteCodec.isCont(word) ? PteCodec.withCont(pte) : pte;
    }

    /** Widens the range to whole folded blocks, and clears the flags without unfolding. */
    @Override
    public void clearYoungDirtyAll(int mm, @VpnNo int va, int count, int flags) {
        int widenedStart = PteCodec.isCont(readRaw(mm, va)) ? blockStart(va) : va;
        int last = endOfRange(va, count) - 1;
        int widenedEnd = PteCodec.isCont(readRaw(mm, last)) ? blockStart(last) + blockSize : last + 1;
        for (int i = widenedStart; i < widenedEnd; i++) {
            clearFlags(mm, i, flags);
        }
        reportFlush(mm, widenedStart, widenedEnd - widenedStart);
    }

    /** The exclusive end of the range of {@link #clearYoungDirtyAll}. A planted bug overrides this method. */
    protected int endOfRange(int va, int count) {
        return va + count;
    }

    @Override
    protected void clearFlushYoung(int mm, @VpnNo int va) {
        if (!PteCodec.isCont(readRaw(mm, va))) {
            super.clearFlushYoung(mm, va);
            return;
        }
        clearYoungOfBlock(mm, va);
        reportFlush(mm, blockStart(va), blockSize);
    }

    /** {@code contpte_ptep_test_and_clear_young}: clears young in the whole block without unfolding it. */
    protected void clearYoungOfBlock(int mm, int va) {
        for (int i = blockStart(va); i < blockStart(va) + blockSize; i++) {
            update(mm, i, PteCodec::mkOld);
        }
    }
}
