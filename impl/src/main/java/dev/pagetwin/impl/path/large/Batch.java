package dev.pagetwin.impl.path.large;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.fork.Fork;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.impl.path.swap.LazyFree;
import dev.pagetwin.impl.path.vma.Mprotect;
import dev.pagetwin.impl.path.vma.Mremap;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;

/**
 * PTE batching for large folios ({@code folio_pte_batch}). A <em>batch</em> is two or more consecutive PTEs that map
 * consecutive pages of one folio with equal attributes, and that Linux handles together.
 *
 * <p>Fork, zap, mremap and mprotect take many steps, ordinarily one for each PTE. {@link #fork}, {@link #zap},
 * {@link #move} and {@link #protect} each advance such a call by a whole batch instead. {@link #free} is
 * {@code MADV_FREE} of a whole large folio, and {@link #discard} reclaims that folio. A step is rejected with
 * {@code NOT_LARGE} if there is no batch at its address.
 *
 * <p>For example, if the PTEs 4 to 7 map the four pages of one folio, and PTE 8 maps another folio, the batch at
 * address 5 has the length 3. One {@link #zap} step clears the PTEs 5 to 7, where the ordinary path takes three steps.
 *
 * <p>A <em>contpte block</em> is an aligned group of PTEs that arm64 marks with
 * {@code PTE_CONT}, so that they share one TLB entry. Hardware may set the young or dirty bit in any PTE of the block.
 * {@code k.mms.pte} therefore collects these bits from the whole block, while {@code k.mms.rawPte} reads just one PTE.
 * {@code PteCodec.advance(pte, i)} is the PTE with its PFN increased by {@code i}.
 *
 * <p>{@code mm} is the number of an address space, and {@code va} a virtual page number. {@code k} is the kernel's
 * state ({@link Core}), of which this class uses:
 *
 * <ul>
 *   <li>{@code k.frames}: the page frames. {@code get} takes a reference, and {@code head} finds a folio's first page.
 *   <li>{@code k.mms}: the VMAs and page tables of all address spaces.
 *   <li>{@code k.calls}: the system call or fault that is in progress in each address space.
 *   <li>{@code k.guards}: preconditions that several steps share.
 *   <li>{@code k.mapping}: helpers that build and install PTEs.
 *   <li>{@code k.release}: helpers that drop references, and that add folios to the swap cache or remove them.
 *   <li>{@code k.zap}: the code that clears PTEs and releases their pages.
 *   <li>{@code k.pmd}: the code for huge pages that a PMD maps.
 *   <li>{@code k.arch}: the <em>arch hooks</em>, the architecture's code for memory tags, which is under test.
 * </ul>
 *
 * <p>A <em>step</em> is one atomic operation, and returns a {@link ResultCode}. It is <em>rejected</em>, and changes
 * nothing, if a precondition does not hold. A {@code Rejection} is the reason for that, and null means that the step
 * may run. The small protected methods exist so that a subclass can override one with a deliberate bug, which the
 * checker must then find.
 */
public class Batch extends KernelPath {
    /** A single PTE is no batch. */
    private static final int MIN_BATCH = 2;

    // The ordinary paths, which handle one PTE at a time.
    private final Fork fork;
    private final Mremap mremap;
    private final Mprotect mprotect;
    private final LazyFree lazyFree;

    public Batch(Core k) {
        super(k);
        fork = new Fork(k);
        mremap = new Mremap(k);
        mprotect = new Mprotect(k);
        lazyFree = new LazyFree(k);
    }

    /**
     * {@code folio_pte_batch}: counts the PTEs from {@code va} that map consecutive pages of one folio with equal
     * attributes. Stops at the address {@code last}. Returns 0 if no PTE maps a page at {@code va}.
     *
     * @param va the first address, or {@link Ids#NO_VPN} if the caller has found no PTE to work on
     * @param compareWriteBit whether the PTEs must also agree in their write bit ({@code FPB_RESPECT_WRITE})
     */
    public int batchLength(int mm, @VpnNo int va, @VpnNo int last, boolean compareWriteBit) {
        if (va == Ids.NO_VPN) {
            return 0;
        }
        long first = k.mms.rawPte(mm, va);
        if (!PteCodec.isPresent(first)) {
            return 0;
        }
        @PfnNo int head = k.frames.head(PteCodec.pfn(first));
        int pagesLeftInFolio = head + k.frames.pages(head) - PteCodec.pfn(first);
        int limit = Math.min(pagesLeftInFolio, last + 1 - va);
        int length = 0;
        while (length < limit && continuesBatch(mm, va, length, first, compareWriteBit)) {
            length++;
        }
        return length;
    }

    /** Whether the PTE at {@code va + offset} belongs to the batch that begins at {@code va} with {@code first}. */
    private boolean continuesBatch(int mm, @VpnNo int va, int offset, long first, boolean compareWriteBit) {
        @VpnNo int page = Ids.vpn(va + offset);
        long pte = k.mms.rawPte(mm, page);
        long expected = PteCodec.advance(first, offset);
        if (k.mms.isPmdMapped(mm, page)) {
            return false;
        }
        // To ignore the write bit, clear it in both PTEs.
        boolean isExpected = compareWriteBit
                ? matches(pte, expected)
                : matches(PteCodec.wrprotect(pte), PteCodec.wrprotect(expected));
        return isExpected && k.mms.vma(mm, page) == k.mms.vma(mm, va); // and the VMA flags are the same
    }

    /** Whether two PTEs match, ignoring young, dirty and {@code PTE_CONT}. */
    protected boolean matches(long pte, long expected) {
        return PteCodec.common(pte) == PteCodec.common(expected);
    }

    // ---- fork

    /**
     * {@code copy_present_ptes}: shares a batch with the child, copy-on-write. The batch ends before the first pinned
     * page, and where the dirty bit changes.
     */
    public long fork(int mm) {
        Rejection rejection = k.guards.inCall(mm, CallKind.FORKING);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @VpnNo int va = k.calls.va(mm);
        int child = k.calls.child(mm);
        long pte = k.mms.pte(mm, va);
        boolean isPresentPte = !k.mms.isPmdMapped(mm, va) && PteCodec.isPresent(pte);
        // staysExclusive means that a page is exclusive and pinned. Fork cannot share such a page, and must copy it.
        if (isPresentPte && k.mapping.staysExclusive(PteCodec.pfn(pte))) {
            return ResultCode.rejected(Rejection.PINNED);
        }
        // Cut the batch where the dirty bit changes, and then before the first pinned page.
        int fullLength = batchLength(mm, va, k.mms.lastVa(), /* compareWriteBit= */ false);
        int equallyDirtyLength = countEquallyDirty(mm, va, pte, fullLength);
        int length = 0;
        while (length < equallyDirtyLength && !k.mapping.staysExclusive(Ids.pfn(PteCodec.pfn(pte) + length))) {
            length++;
        }
        if (length < MIN_BATCH) {
            return ResultCode.rejected(Rejection.NOT_LARGE);
        }
        // The child's first PTE: read-only, young, and without PTE_CONT.
        long childPte = PteCodec.mkYoung(PteCodec.withoutCont(PteCodec.wrprotect(pte)));
        for (int i = 0; i < length; i++) {
            // Each of the child's PTEs holds a reference to the folio.
            k.frames.get(PteCodec.pfn(pte));
            fork.clearExclusive(Ids.pfn(PteCodec.pfn(pte) + i));
        }
        if (hasWritablePte(mm, va, length)) {
            k.mms.tables().wrprotectAll(mm, va, length);
        }
        k.mapping.mapAll(child, va, childPte, length);
        for (int i = 0; i < length; i++) {
            k.arch.copyPte(mm, child, Ids.vpn(va + i), PteCodec.advance(childPte, i));
        }
        // Advance the fork to the next PTE after the batch, or end it if none is left.
        fork.proceed(mm, child, va + length);
        return ResultCode.OK;
    }

    /**
     * Counts how many PTEs in a row, from {@code va}, have the same dirty bit as {@code first}, the PTE at {@code va}.
     * Returns at most {@code count}. The PTEs of a contpte block share their dirty bit, so one read covers the block.
     */
    private int countEquallyDirty(int mm, @VpnNo int va, long first, int count) {
        if (count == 0) {
            return 0;
        }
        // batchHint is the number of PTEs from an address to the end of its contpte block, or 1 outside a block.
        int length = k.mms.tables().batchHint(mm, va);
        while (length < count && hasSameDirtyBit(k.mms.pte(mm, Ids.vpn(va + length)), first)) {
            length += k.mms.tables().batchHint(mm, Ids.vpn(va + length));
        }
        return Math.min(length, count);
    }

    private boolean hasWritablePte(int mm, @VpnNo int va, int count) {
        for (int i = 0; i < count; i++) {
            if (PteCodec.prot(k.mms.rawPte(mm, Ids.vpn(va + i))).writable()) {
                return true;
            }
        }
        return false;
    }

    /**
     * Whether two PTEs have the same dirty bit ({@code FPB_RESPECT_DIRTY}). In a fork all PTEs of a batch must agree in
     * this bit, because the child's PTEs are all derived from the first PTE.
     */
    protected boolean hasSameDirtyBit(long pte, long first) {
        return PteCodec.isDirty(pte) == PteCodec.isDirty(first);
    }

    // ---- zap

    /**
     * {@code zap_present_folio_ptes}: clears the next batch of the range that is being zapped, and releases its pages.
     */
    public long zap(int mm) {
        Rejection rejection = k.guards.inCall(mm, CallKind.ZAPPING);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        // The first non-empty PTE in the range of the call, or NO_VPN.
        @VpnNo int va = k.mms.firstPopulated(mm, k.calls.va(mm), k.calls.last(mm));
        int length = batchLength(mm, va, k.calls.last(mm), /* compareWriteBit= */ false);
        if (length < MIN_BATCH) {
            return ResultCode.rejected(Rejection.NOT_LARGE);
        }
        long first = k.mms.pte(mm, va);
        for (int i = 0; i < length; i++) {
            k.arch.zapPte(mm, Ids.vpn(va + i), PteCodec.advance(first, i));
            // If a page was pinned through this address, record that the address no longer maps it.
            k.mms.displacePin(mm, Ids.vpn(va + i));
        }
        // The result is the first PTE, with the young and dirty bits of the whole batch.
        long pte = k.mms.tables().getAndClearAll(mm, va, length);
        for (int i = 0; i < length; i++) {
            long pagePte = PteCodec.advance(pte, i);
            k.zap.zapPresent(pagePte, PteCodec.pfn(pagePte));
        }
        k.zap.finishIfDone(mm);
        return ResultCode.OK;
    }

    // ---- move

    /** {@code move_ptes}: moves the next batch of an mremap to its destination. */
    public long move(int mm) {
        Rejection rejection = k.guards.inCall(mm, CallKind.MOVING);
        if (rejection == null && k.calls.next(mm) == Ids.NO_VPN) {
            // The mremap is still emptying its destination.
            rejection = Rejection.NO_SUCH_CALL;
        }
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @VpnNo int oldStart = k.calls.va(mm);
        @VpnNo int newStart = k.calls.to(mm);
        int oldLength = k.calls.len(mm);
        int newLength = k.calls.size(mm);
        // The first PTE that has not moved yet.
        @VpnNo int from = k.calls.next(mm);
        @VpnNo int lastToMove = Ids.vpn(oldStart + Math.min(oldLength, newLength) - 1);
        int length = batchLength(mm, from, lastToMove, /* compareWriteBit= */ true);
        if (length < MIN_BATCH) {
            return ResultCode.rejected(Rejection.NOT_LARGE);
        }
        @VpnNo int to = Ids.vpn(newStart + from - oldStart);
        long pte = k.mms.tables().getAndClearAll(mm, from, length);
        k.mms.tables().setAll(mm, to, pte, length);
        for (int i = 0; i < length; i++) {
            k.mms.displacePin(mm, Ids.vpn(from + i));
            k.arch.movePte(mm, Ids.vpn(from + i), Ids.vpn(to + i), PteCodec.advance(pte, i));
        }
        // Advance the mremap to the next PTE after the batch, or end it if none is left.
        mremap.proceed(mm, from + length);
        return ResultCode.OK;
    }

    // ---- protect

    /**
     * {@code change_present_ptes}: gives the next batch of an mprotect the VMA's protection. Stops before the first
     * page whose tags must be initialised.
     */
    public long protect(int mm) {
        Rejection rejection = mprotect.canChangePte(mm);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @VpnNo int va = k.calls.va(mm);
        byte vma = k.mms.vma(mm, va);
        int length = batchLength(mm, va, k.calls.last(mm), /* compareWriteBit= */ true);
        long newFirstPte = length == 0 ? PteCodec.NONE : mprotect.withVmaProtection(k.mms.pte(mm, va), vma);
        // Count the leading PTEs that can be changed without first initialising the tags of their page.
        int readyPtes = 0;
        while (readyPtes < length && !mprotect.needsTagInit(PteCodec.advance(newFirstPte, readyPtes))) {
            readyPtes++;
        }
        if (readyPtes < MIN_BATCH) {
            return ResultCode.rejected(Rejection.NOT_LARGE);
        }
        // modify_prot_start_ptes takes the old PTEs out, and returns the first with the young and dirty bits of all.
        long pte = k.mms.tables().modifyProtStart(mm, va, readyPtes);
        // Only exclusive pages may become writable, so the new PTEs can differ. Install one run of like PTEs at a time.
        int installed = 0;
        while (installed < readyPtes) {
            long oldPte = PteCodec.advance(pte, installed);
            installed += commitPtes(mm, Ids.vpn(va + installed), oldPte, vma, readyPtes - installed);
        }
        mprotect.proceed(mm, va + readyPtes, k.calls.last(mm));
        return ResultCode.OK;
    }

    /**
     * {@code commit_anon_folio_batch}: installs a run of new PTEs that differ only in their PFN. The run begins at
     * {@code va}, whose old PTE is {@code oldPte}, and has at most {@code limit} PTEs. Returns its length.
     */
    private int commitPtes(int mm, @VpnNo int va, long oldPte, byte vma, int limit) {
        long pte = withNewProtection(oldPte, vma);
        int length = 0;
        while (length < limit
                && withNewProtection(PteCodec.advance(oldPte, length), vma) == PteCodec.advance(pte, length)) {
            // Call the arch hook of set_pte_at, which may initialise the page's tags.
            k.mapping.syncTags(mm, Ids.vpn(va + length), PteCodec.advance(pte, length));
            length++;
        }
        k.mms.tables().modifyProtCommit(mm, va, oldPte, pte, length);
        return length;
    }

    /**
     * The PTE that mprotect installs in place of {@code oldPte}. If the page needs tags, but no memory is reserved for
     * them yet, the PTE is made inaccessible, so that the first access faults.
     */
    private long withNewProtection(long oldPte, byte vma) {
        return k.mapping.withStorageCheck(mprotect.withVmaProtection(oldPte, vma));
    }

    // ---- free and discard

    /** If PTEs or a PMD map a whole large folio from {@code va}, returns its number of pages. Otherwise returns 0. */
    public int wholeFolioPages(int mm, @VpnNo int va, boolean compareWriteBit) {
        if (k.mms.isPmdMapped(mm, va)) {
            boolean isPmdStart = k.mms.pmdStart(va) == va;
            return isPmdStart && PteCodec.isPresent(k.mms.pte(mm, va)) ? k.mms.pages(mm, va) : 0;
        }
        int length = batchLength(mm, va, k.mms.lastVa(), compareWriteBit);
        boolean coversFolio = length >= MIN_BATCH && length == k.frames.pages(PteCodec.pfn(k.mms.pte(mm, va)));
        return coversFolio ? length : 0;
    }

    /**
     * {@code madvise_free_pte_range} for a whole large folio, and {@code madvise_free_huge_pmd}: makes the folio clean
     * and lazyfree. Reclaim may discard a lazyfree folio instead of swapping it out. The step succeeds without any
     * effect in three cases: another process needs the content, the folio cannot leave the swap cache, or the step
     * needs the folio lock and another thread holds it.
     */
    public long free(int mm, @VpnNo int va) {
        Rejection rejection = k.guards.canBeginPrivateFault(mm, va);
        if (rejection == null) {
            rejection = k.guards.notMlocked(mm, va, /* len= */ 1);
        }
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        int length = wholeFolioPages(mm, va, /* compareWriteBit= */ false);
        // A length of 0 means that no whole large folio is mapped here.
        if (length == 0) {
            return ResultCode.rejected(Rejection.NOT_LARGE);
        }
        @PfnNo int pfn = PteCodec.pfn(k.mms.pte(mm, va));
        boolean cached = k.frames.inSwapCache(pfn);
        // Linux locks the folio only to remove it from the swap cache or to clear its dirty flag.
        boolean needsLock = cached || k.frames.dirty(pfn);
        boolean staysInSwapCache = cached && !k.release.canFreeSwap(pfn);
        // The content may be discarded if no other process maps the folio, or if the others would lose nothing.
        boolean isSoleMapper = k.frames.folioMapcount(pfn) == length;
        boolean mayDiscard = isSoleMapper || lazyFree.sparesOtherProcesses(mm, pfn);
        boolean trylockFails = needsLock && k.frames.locked(pfn);
        if (mayDiscard && !staysInSwapCache && !trylockFails) {
            if (cached) {
                k.release.deleteFromSwapCache(pfn);
            }
            k.frames.setDirty(pfn, false);
            k.frames.setLazyFree(pfn, true);
            if (k.mms.isPmdMapped(mm, va)) {
                k.pmd.clearYoungDirty(mm, va);
            } else {
                k.mms.tables().clearYoungDirtyAll(mm, va, length, PageTables.YOUNG | PageTables.DIRTY);
            }
        }
        return ResultCode.OK;
    }

    /**
     * {@code folio_unmap_pte_batch} and {@code unmap_huge_pmd_locked}: reclaim unmaps a whole lazyfree folio without
     * writing it to swap. Fails with EBUSY if the folio is dirty again or has an extra reference.
     *
     * @param busy whether to act as if another thread held a brief extra reference to the folio
     */
    public long discard(int mm, @VpnNo int va, boolean busy) {
        Rejection rejection = lazyFree.canDiscard(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        int length = wholeFolioPages(mm, va, /* compareWriteBit= */ true);
        if (length == 0) {
            return ResultCode.rejected(Rejection.NOT_LARGE);
        }
        @PfnNo int pfn = PteCodec.pfn(k.mms.pte(mm, va));
        int dirtyPtes = 0;
        for (int i = 0; i < length; i++) {
            // Pass each PTE's dirty bit on to the folio, and count the dirty PTEs. Read each PTE only once, since
            // another CPU may dirty it between two reads.
            long pte = k.mms.rawPte(mm, Ids.vpn(va + i));
            k.release.keepDirty(pte, pfn);
            dirtyPtes += PteCodec.isDirty(pte) ? 1 : 0;
        }
        // k.pmd.mappings counts the references that mappings hold: one for each PTE or PMD.
        boolean hasExtraReference = busy || k.frames.refcount(pfn) != k.pmd.mappings(pfn);
        if (hasExtraReference || k.frames.dirty(pfn)) {
            // The folio is kept.
            boolean isPartlyDirty = dirtyPtes > 0 && dirtyPtes < length;
            if (!k.mms.isPmdMapped(mm, va) && isPartlyDirty) {
                // Linux clears the batch before it tests the folio, which merges the dirty bits into one. When it puts
                // the PTEs back, they are therefore all dirty. Clear and set them here for the same effect.
                long dirtyFirstPte = k.mms.tables().getAndClearAll(mm, va, length);
                k.mms.tables().setAll(mm, va, dirtyFirstPte, length);
            }
            k.frames.setLazyFree(pfn, false);
            return ResultCode.failed(Errno.EBUSY);
        }
        // The folio is discarded. Split any PMD first, so that the code below deals only with PTEs.
        if (k.mms.isPmdMapped(mm, va)) {
            k.pmd.splitPmd(mm, va);
        }
        long cleared = k.mms.tables().getAndClearAll(mm, va, length);
        if (PteCodec.isDirty(cleared)) {
            // Another CPU has stored to the folio since the test above. Put the PTEs back and keep the folio.
            k.mms.tables().setAll(mm, va, cleared, length);
            return lazyFree.keepRedirtied(pfn);
        }
        for (int i = 0; i < length; i++) {
            k.frames.removeRmap(Ids.pfn(pfn + i));
            k.release.put(pfn);
        }
        return ResultCode.OK;
    }
}
