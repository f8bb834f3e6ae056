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
 * <p>{@link #fork}, {@link #zap}, {@link #move} and {@link #protect} each advance a system call that is in progress
 * ({@code k.calls}) by one batch, where the ordinary path advances it by one PTE. {@link #free} and {@link #discard}
 * are {@code MADV_FREE} and its reclaim for a whole large folio. A step is rejected with {@code NOT_LARGE} if there is
 * no batch at its address.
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
 * nothing, if a precondition does not hold. A method that returns a {@code Rejection} returns that reason, or null if
 * the step may run. The small protected methods exist so that a subclass can override one with a deliberate bug, which
 * the checker must then find.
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
     * {@code folio_pte_batch}: the number of PTEs from {@code va} to {@code last} that map consecutive pages of one
     * folio with equal attributes.
     *
     * @param compareWriteBit whether the PTEs must also agree in their write bit ({@code FPB_RESPECT_WRITE})
     */
    public int batchLength(int mm, @VpnNo int va, @VpnNo int last, boolean compareWriteBit) {
        // The caller has found no PTE to work on.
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

    /** Whether the PTE {@code length} pages after {@code va} extends the batch that begins with {@code first}. */
    private boolean continuesBatch(int mm, @VpnNo int va, int length, long first, boolean compareWriteBit) {
        @VpnNo int page = Ids.vpn(va + length);
        long pte = k.mms.rawPte(mm, page);
        // The first PTE, with its PFN increased by length.
        long expected = PteCodec.advance(first, length);
        if (k.mms.isPmdMapped(mm, page)) {
            return false;
        }
        // To ignore the write bit, clear it in both PTEs.
        boolean isExpected = compareWriteBit
                ? matches(pte, expected)
                : matches(PteCodec.wrprotect(pte), PteCodec.wrprotect(expected));
        return isExpected && k.mms.vma(mm, page) == k.mms.vma(mm, va);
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
        // staysExclusive means that a page is exclusive and pinned. Fork cannot share such a page, and must copy it.
        boolean isPresentPte = !k.mms.isPmdMapped(mm, va) && PteCodec.isPresent(pte);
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
     * Counts the leading PTEs, at most {@code count}, whose dirty bit equals that of {@code first}. The PTEs of a
     * contpte block share their dirty bit, so one read covers the block.
     */
    private int countEquallyDirty(int mm, @VpnNo int va, long first, int count) {
        // batchHint is the number of PTEs from an address to the end of its contpte block, or 1 outside a block.
        int length = count == 0 ? 0 : k.mms.tables().batchHint(mm, va);
        while (length < count && isAsDirty(k.mms.pte(mm, Ids.vpn(va + length)), first)) {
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
    protected boolean isAsDirty(long pte, long first) {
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
        // The mremap moves the range at k.calls.va to k.calls.to. len is its old length, size is its new length, and
        // next is the first PTE that has not moved yet.
        @VpnNo int from = k.calls.next(mm);
        int pagesToMove = Math.min(k.calls.len(mm), k.calls.size(mm));
        @VpnNo int lastToMove = Ids.vpn(k.calls.va(mm) + pagesToMove - 1);
        int length = batchLength(mm, from, lastToMove, /* compareWriteBit= */ true);
        if (length < MIN_BATCH) {
            return ResultCode.rejected(Rejection.NOT_LARGE);
        }
        @VpnNo int to = Ids.vpn(k.calls.to(mm) + from - k.calls.va(mm));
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
        long newFirstPte = length == 0 ? PteCodec.NONE : mprotect.changed(k.mms.pte(mm, va), vma);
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
        // Some pages may become writable and others not, so the batch is installed in parts.
        for (int i = 0; i < readyPtes; ) {
            i += commitPtes(mm, Ids.vpn(va + i), PteCodec.advance(pte, i), vma, readyPtes - i);
        }
        mprotect.proceed(mm, va + readyPtes, k.calls.last(mm));
        return ResultCode.OK;
    }

    /**
     * {@code commit_anon_folio_batch}: installs the new PTEs from {@code va}, at most {@code limit}, for as long as
     * they differ from the first new PTE only in their PFN. Returns how many it has installed.
     */
    private int commitPtes(int mm, @VpnNo int va, long oldPte, byte vma, int limit) {
        long pte = withNewProtection(oldPte, vma);
        int length = 0;
        while (length < limit
                && withNewProtection(PteCodec.advance(oldPte, length), vma) == PteCodec.advance(pte, length)) {
            // Call the set_pte_at hook for the page.
            k.mapping.syncTags(mm, Ids.vpn(va + length), PteCodec.advance(pte, length));
            length++;
        }
        k.mms.tables().modifyProtCommit(mm, va, oldPte, pte, length);
        return length;
    }

    /** The PTE that mprotect installs in place of {@code oldPte}. It is inaccessible if its page lacks tag storage. */
    private long withNewProtection(long oldPte, byte vma) {
        return k.mapping.withStorageCheck(mprotect.changed(oldPte, vma));
    }

    // ---- free and discard

    /** The size in pages of the large folio fully mapped from {@code va}, by PTEs or a PMD; otherwise 0. */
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
        // Either this is the folio's only mapping, or a discard would lose nothing that the other processes need.
        boolean mayDiscard = k.frames.folioMapcount(pfn) == length || lazyFree.sparesOtherProcesses(mm, pfn);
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
            long word = k.mms.rawPte(mm, Ids.vpn(va + i));
            k.release.keepDirty(word, pfn);
            dirtyPtes += PteCodec.isDirty(word) ? 1 : 0;
        }
        // k.pmd.mappings counts the references that mappings hold: one for each PTE or PMD.
        boolean hasExtraReference = busy || k.frames.refcount(pfn) != k.pmd.mappings(pfn);
        if (hasExtraReference || k.frames.dirty(pfn)) {
            // The folio is kept.
            boolean isPartlyDirty = dirtyPtes > 0 && dirtyPtes < length;
            if (!k.mms.isPmdMapped(mm, va) && isPartlyDirty) {
                // Linux has cleared the batch before its test, and now restores every PTE as dirty.
                long dirtyFirstPte = k.mms.tables().getAndClearAll(mm, va, length);
                k.mms.tables().setAll(mm, va, dirtyFirstPte, length);
            }
            k.frames.setLazyFree(pfn, false);
            return ResultCode.failed(Errno.EBUSY);
        }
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
