package dev.pagetwin.impl.arch.contpte;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.RepError;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.Frames;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.Arrays;
import java.util.function.BooleanSupplier;

/**
 * Page tables with arm64's contpte optimisation, which is hidden from core mm behind the PTE accessors. A
 * <em>block</em> is an aligned group of {@code CONT_PTES} PTEs. If a block maps consecutive, aligned pages of one folio
 * with equal attributes, this layer <em>folds</em> it: it sets {@code PTE_CONT} in all its PTEs, so that one TLB entry
 * can cover them. Before a part of a block changes, the layer <em>unfolds</em> it, which clears the bit in all its
 * PTEs.
 *
 * <p>Hardware may set the young and dirty bits in any PTE of a folded block, so a read <em>gathers</em> these bits from
 * all PTEs of the block. In this class a <em>word</em> is a raw PTE as it is stored, without gathered bits.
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
 * <p>A PTE is addressed by its address space, {@code mm}, and its virtual page number, {@code va}. These helpers occur
 * throughout:
 *
 * <ul>
 *   <li>{@code word}, {@code write}, {@code exchange} and {@code update} are inherited, and access one raw PTE. Another
 *       simulated CPU may set a young or dirty bit just before each such access.
 *   <li>{@code flushed(mm, va, count)} reports a TLB flush to the checker. The model has no real TLB.
 *   <li>{@code PteCodec.advance(pte, n)} adds {@code n}, which may be negative, to the PFN in a PTE.
 *   <li>{@code PteCodec.withFlagsOf(a, b)} adds the young and dirty bits of {@code b} to {@code a}.
 *   <li>{@code PteCodec.common(pte)} removes young, dirty and {@code PTE_CONT}, leaving what a block has in common.
 *   <li>{@code PteCodec.canonical(pte)} picks one of the equivalent ways to encode "dirty".
 * </ul>
 *
 * <p>In Linux, core mm flushes the TLB for the PTEs that it has changed. Here each accessor does that flush itself,
 * besides the flushes of whole blocks that contpte needs. Many protected methods are very small, so that a subclass can
 * override one decision. Such a subclass is another version of this layer, or a <em>seeded bug</em>, a deliberate bug
 * that tests the checker.
 */
public class ContpteTables extends PageTables {
    /**
     * A seeded bug may leave a block malformed for good. The lockless reader then gives up after this many retries, so
     * that the checker can report the bug instead of hanging.
     */
    private static final int MAX_LOCKLESS_RETRIES = 16;

    /** {@code CONT_PTES}: the number of PTEs in a block, a power of two. */
    private final int blockSize;

    private final Frames frames;
    /** The architecture's hooks, which must see each PTE that folding or unfolding writes. */
    private final ArchHooks arch;

    public ContpteTables(Geometry geometry, Frames frames, ArchHooks arch) {
        super(geometry);
        this.blockSize = geometry.cont();
        this.frames = frames;
        this.arch = arch;
    }

    // ---- blocks

    /** The position of an address or a PFN within its aligned block. */
    private int offsetInBlock(int number) {
        return number & (blockSize - 1);
    }

    /** The address of the first PTE in the block of {@code va}. */
    protected final int first(int va) {
        return va & ~(blockSize - 1);
    }

    // ---- fold and unfold

    /**
     * {@code contpte_try_fold}: folds the block if the PTE that was just written is its last, and the whole block now
     * qualifies.
     */
    protected void tryFold(int mm, int va, long pte) {
        boolean mayCompleteBlock = isLastOfBlock(va) && isLastFrame(pte) && isFoldable(pte);
        if (mayCompleteBlock && isOneFolio(mm, va, pte) && isUniform(mm, va, pte)) {
            convert(mm, va, pte, /* cont= */ true);
        }
    }

    /**
     * Whether {@code va} is the last address of its block. A block size of 1 turns contpte off, so nothing qualifies.
     */
    protected boolean isLastOfBlock(int va) {
        return blockSize > 1 && offsetInBlock(va) == blockSize - 1;
    }

    /**
     * Whether the PTE maps the last frame of an aligned block of frames. A PTE that is not present has no frame to
     * test. The answer for it is true, and {@link #isFoldable} rejects it afterwards.
     */
    protected boolean isLastFrame(long pte) {
        return !PteCodec.isPresent(pte) || offsetInBlock(PteCodec.pfn(pte)) == blockSize - 1;
    }

    /** Whether the PTE validly maps a page other than the zero page, and is not folded yet. */
    protected boolean isFoldable(long pte) {
        return PteCodec.isPresent(pte) && PteCodec.isValid(pte) && !PteCodec.isCont(pte);
    }

    /** Whether the folio mapped by the block's last PTE covers the whole block. */
    protected boolean isOneFolio(int mm, int va, long pte) {
        @PfnNo int head = frames.head(PteCodec.pfn(pte));
        // The address at which the folio's first page would be mapped.
        int headVa = va - (PteCodec.pfn(pte) - head);
        // The folio has the last page of the block. So it covers the block if it starts no later than the block.
        return headVa <= first(va);
    }

    /** Whether all PTEs of the block map consecutive PFNs and match, ignoring young, dirty and {@code PTE_CONT}. */
    protected boolean isUniform(int mm, int va, long pte) {
        for (int i = 0; i < blockSize; i++) {
            // va is the last address of the block, so walk backwards.
            if (!matches(word(mm, va - i), PteCodec.advance(pte, -i))) {
                return false;
            }
        }
        return true;
    }

    /** Whether two PTEs are equal apart from young, dirty and {@code PTE_CONT}. */
    protected boolean matches(long word, long expected) {
        return PteCodec.common(word) == PteCodec.common(expected);
    }

    /**
     * {@code contpte_try_unfold}: unfolds the block of {@code va} if it is folded, before one of its PTEs is written.
     */
    protected void tryUnfold(int mm, int va) {
        if (PteCodec.isCont(word(mm, va))) {
            convert(mm, va, word(mm, va), /* cont= */ false);
        }
    }

    /**
     * {@code contpte_convert}: folds the block of {@code va} if {@code cont}, and otherwise unfolds it. As
     * break-before-make requires, it clears all PTEs of the block, flushes the TLB, and writes them anew.
     *
     * @param pte the PTE at {@code va}, from which the others are derived
     */
    protected void convert(int mm, int va, long pte, boolean cont) {
        int first = first(va);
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

    /** Whether any PTE of the contpte block is young. */
    protected boolean anyYoung(int mm, int first) {
        for (int i = first; i < first + blockSize; i++) {
            if (PteCodec.isYoung(word(mm, i))) {
                return true;
            }
        }
        return false;
    }

    /**
     * Calls the {@code set_pte_at} hook for a PTE that {@link #convert} rewrites, as for any new PTE. The hook's job is
     * to initialise a page's memory tags, but here they are valid already, because the page was mapped before.
     */
    protected void syncTags(int mm, int va, long pte) {
        arch.setPte(mm, Ids.vpn(va), pte);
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
        flushed(mm, first, blockSize);
    }

    // ---- one PTE

    @Override
    public long get(int mm, @VpnNo int va) {
        long word = word(mm, va);
        return PteCodec.isCont(word) ? gathered(mm, va, word) : PteCodec.canonical(word);
    }

    /** {@code contpte_ptep_get}: gathers young and dirty from the whole block. Keeps {@code PTE_CONT}. */
    protected long gathered(int mm, int va, long word) {
        long pte = word;
        for (int i = first(va); i < first(va) + blockSize; i++) {
            pte = PteCodec.withFlagsOf(pte, word(mm, i));
        }
        return PteCodec.canonical(pte);
    }

    /**
     * {@code contpte_ptep_get_lockless}: gathers young and dirty without the page table lock. Another CPU may change
     * the block meanwhile, so the reader starts again whenever a neighbour does not match the PTE that it read first.
     */
    @Override
    public long getLockless(int mm, @VpnNo int va) {
        long pte = word(mm, va);
        int neighbourVa = first(va);
        int retries = 0;
        while (PteCodec.isCont(pte) && neighbourVa < first(va) + blockSize) {
            long neighbour = word(mm, neighbourVa);
            long expectedNeighbour = PteCodec.advance(pte, neighbourVa - va);
            if (isOfSameBlock(neighbour, expectedNeighbour)) {
                pte = PteCodec.withFlagsOf(pte, neighbour);
                neighbourVa++;
            } else if (++retries == MAX_LOCKLESS_RETRIES) {
                return PteCodec.NONE;
            } else {
                // The block has changed under the reader, so start again.
                pte = word(mm, va);
                neighbourVa = first(va);
            }
        }
        return pte;
    }

    /** Whether a neighbouring PTE is still folded, and has the page and attributes that the reader expects. */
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
        long word = stripped(pte);
        // Break-before-make: clear and flush the old PTE first, if this change requires it.
        breakFor(mm, va, word);
        write(mm, va, word);
        tryFold(mm, va, word);
        flushed(mm, va, 1);
    }

    /** {@code pte_mknoncont}: a PTE read from a contpte block must not carry {@code PTE_CONT} to its new location. */
    protected long stripped(long pte) {
        return PteCodec.withoutCont(pte);
    }

    @Override
    public void setAccessFlags(int mm, @VpnNo int va, long pte) {
        if (!PteCodec.isCont(word(mm, va))) {
            super.setAccessFlags(mm, va, stripped(pte));
        } else if (grants(mm, va, pte)) {
            // The whole block allows the access already, so there is nothing to change.
            return;
        } else if (PteCodec.prot(word(mm, va)) == PteCodec.prot(pte)) {
            // Only young or dirty changes. Set them in every PTE, so that the block stays folded.
            for (int i = first(va); i < first(va) + blockSize; i++) {
                update(mm, i, word -> PteCodec.withFlagsOf(word, pte));
            }
            flushFlags(mm, va);
        } else {
            // The protection of one page changes.
            tryUnfold(mm, va);
            super.setAccessFlags(mm, va, stripped(pte));
        }
    }

    /**
     * Whether every PTE of the block already has the protection of {@code pte}, and is young and dirty if {@code pte}
     * is. Checking only the PTE at {@code va} is not enough, because hardware may read any PTE of the block.
     */
    protected boolean grants(int mm, int va, long pte) {
        for (int i = first(va); i < first(va) + blockSize; i++) {
            long word = word(mm, i);
            // prot() is the protection as software sees it. permits() is whether hardware may write, which it may not
            // while a writable PTE is clean.
            boolean hasSameAccess =
                    PteCodec.prot(word) == PteCodec.prot(pte) && PteCodec.isWritableAndDirty(word) == PteCodec.isWritableAndDirty(pte);
            boolean lacksDirty = PteCodec.isDirty(pte) && !PteCodec.isDirty(word);
            boolean lacksYoung = PteCodec.isYoung(pte) && !PteCodec.isYoung(word);
            if (!hasSameAccess || lacksDirty || lacksYoung) {
                return false;
            }
        }
        return true;
    }

    /** The flush after flags were set in a block. */
    protected void flushFlags(int mm, int va) {
        flushed(mm, first(va), blockSize);
    }

    /** The hardware's update on a write. It changes only this one PTE, and leaves the block folded. */
    @Override
    public void hardwareDirty(int mm, @VpnNo int va) {
        words()[at(mm, va)] = PteCodec.hardwareDirty(word(mm, va));
    }

    /**
     * The hardware's update on a read. If a PTE of the folded block is young already, the block may be in the TLB.
     * Hardware then does not look at the page table, and so sets no bit.
     */
    @Override
    public void hardwareYoung(int mm, @VpnNo int va) {
        if (!PteCodec.isCont(word(mm, va)) || !anyYoung(mm, first(va))) {
            super.hardwareYoung(mm, va);
        }
    }

    /** Whether contpte is enabled. A block size of 1 turns it off. */
    @Override
    public boolean folds() {
        return blockSize > 1;
    }

    /** The number of PTEs from {@code va} to the end of its block if that is folded, and otherwise 1. */
    @Override
    public int batchHint(int mm, @VpnNo int va) {
        return PteCodec.isCont(word(mm, va)) ? first(va) + blockSize - va : 1;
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
            existingBits |= word(mm, i);
        }
        if (existingBits != PteCodec.NONE) {
            throw new RepError("set_ptes over a populated PTE, count " + count + " from va " + va);
        }
        long word = PteCodec.withoutCont(pte);
        // Folding needs the address and the PFN to have the same offset in a block.
        boolean alignedAlike = offsetInBlock(va - PteCodec.pfn(pte)) == 0;
        boolean folds = blockSize > 1 && alignedAlike && isFoldable(word);
        int end = va + count;
        // The folded part is the range, shrunk to block boundaries at both ends. It may be empty. For example, with
        // blocks of 4 PTEs, the range 3 to 12 has the folded part 4 to 11.
        int startRoundedUp = first(va + blockSize - 1);
        int endRoundedDown = first(end);
        int foldedStart = folds ? Math.min(startRoundedUp, end) : end;
        int foldedEnd = Math.max(foldedStart, endRoundedDown);
        long firstFolded = PteCodec.withCont(PteCodec.advance(word, foldedStart - va));
        // Write the part before the whole blocks, the whole blocks, and the part after them.
        super.setAll(mm, va, word, foldedStart - va);
        super.setAll(mm, Ids.vpn(foldedStart), firstFolded, foldedEnd - foldedStart);
        super.setAll(mm, Ids.vpn(foldedEnd), PteCodec.advance(word, foldedEnd - va), end - foldedEnd);
    }

    @Override
    public long getAndClearAll(int mm, @VpnNo int va, int count) {
        unfoldToClear(mm, va, count);
        return super.getAndClearAll(mm, va, count);
    }

    /** Unfolds the partly covered blocks of a range that is about to be cleared. */
    protected void unfoldToClear(int mm, int va, int count) {
        unfoldEnds(mm, va, count);
    }

    /** Unfolds the partly covered blocks of a range that is about to be write-protected. */
    protected void unfoldToProtect(int mm, int va, int count) {
        unfoldEnds(mm, va, count);
    }

    /** {@code contpte_try_unfold_partial}: unfolds partly covered blocks at both ends of the range. */
    protected void unfoldEnds(int mm, int va, int count) {
        boolean startsInsideBlock = first(va) != va;
        if (startsInsideBlock) {
            tryUnfold(mm, va);
        }
        unfoldLast(mm, va, count);
    }

    /** Unfolds the block in which the range ends, unless the range reaches the end of that block. */
    protected void unfoldLast(int mm, int va, int count) {
        boolean endsInsideBlock = first(va + count) != va + count;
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
        flushed(mm, va, count);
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
        // Each end of the range moves outwards to the boundary of its block, if that block is folded.
        int widenedStart = PteCodec.isCont(word(mm, va)) ? first(va) : va;
        int last = end(va, count) - 1;
        int widenedEnd = PteCodec.isCont(word(mm, last)) ? first(last) + blockSize : last + 1;
        for (int i = widenedStart; i < widenedEnd; i++) {
            clearFlags(mm, i, flags);
        }
        flushed(mm, widenedStart, widenedEnd - widenedStart);
    }

    /**
     * The exclusive end of the range of {@link #clearYoungDirtyAll}. A seeded bug overrides this method.
     */
    protected int end(int va, int count) {
        return va + count;
    }

    @Override
    protected void clearFlushYoung(int mm, @VpnNo int va) {
        if (!PteCodec.isCont(word(mm, va))) {
            super.clearFlushYoung(mm, va);
            return;
        }
        clearYoungOfBlock(mm, va);
        flushed(mm, first(va), blockSize);
    }

    /**
     * Runs {@code clearYoung} and checks its answer. {@code clearYoung} is the {@code clear_flush_young_ptes} of a
     * user's own contpte code, which a subclass is testing. It makes {@code count} PTEs old, and answers whether any
     * was young. Linux's reclaim acts on the answer, but the model does not, so only this check can notice a wrong
     * answer.
     *
     * <p>The answer must be true if one of the PTEs was young. It may also be true if another PTE in the same folded
     * blocks was young, or if another CPU is accessing pages at the same time.
     *
     * @throws WrongYoungBit if the answer is wrong
     */
    protected final void checkingYoung(int mm, int va, int count, BooleanSupplier clearYoung) {
        int last = va + count - 1;
        // The range, widened to whole folded blocks. This reads words() directly, because each call of word() would
        // give a racing CPU a chance to run.
        int widenedStart = PteCodec.isCont(words()[at(mm, va)]) ? first(va) : va;
        int widenedEnd = PteCodec.isCont(words()[at(mm, last)]) ? first(last) + blockSize : last + 1;
        boolean mustBeYoung = hasYoungWord(mm, va, last + 1);
        boolean mayBeYoung = isRacing() || hasYoungWord(mm, widenedStart, widenedEnd);
        int youngWritesBefore = racedYoungWrites();
        boolean answer = clearYoung.getAsBoolean();
        // A racing CPU may have made a PTE young just before clearYoung made it old. The answer must then be true.
        // racedYoungWrites() counts the young PTEs that were overwritten during a race. If that count has grown and no
        // PTE is young now, clearYoung has cleared a young bit.
        boolean clearedRacingYoung =
                racedYoungWrites() > youngWritesBefore && !hasYoungWord(mm, widenedStart, widenedEnd);
        boolean isWrongYes = answer && !mayBeYoung;
        boolean isWrongNo = !answer && (mustBeYoung || clearedRacingYoung);
        if (isWrongYes || isWrongNo) {
            throw new WrongYoungBit(answer);
        }
    }

    /** Whether a raw PTE from {@code from} up to {@code to}, exclusive, is young. */
    private boolean hasYoungWord(int mm, int from, int to) {
        return Arrays.stream(words(), at(mm, from), at(mm, to)).anyMatch(PteCodec::isYoung);
    }

    /** {@code contpte_ptep_test_and_clear_young}: clears young in the whole block without unfolding it. */
    protected void clearYoungOfBlock(int mm, int va) {
        for (int i = first(va); i < first(va) + blockSize; i++) {
            update(mm, i, PteCodec::mkOld);
        }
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
            long word = word(mm, va);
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

    /** Checks the rules I1 to I4 for the block of a folded PTE. Returns an empty string if they hold. */
    private String describeMalformedBlock(int mm, int va, long word) {
        int blockStart = first(va);
        if (blockStart + blockSize > vas()) {
            return "I1: contpte block extends past the address space";
        }
        for (int i = blockStart; i < blockStart + blockSize; i++) {
            long pagePte = word(mm, i);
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
