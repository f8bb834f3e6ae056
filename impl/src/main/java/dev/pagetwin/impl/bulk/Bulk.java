package dev.pagetwin.impl.bulk;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.arch.Guarantee;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.NibbleTags;
import dev.pagetwin.impl.path.KernelPaths;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.FailNth;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import dev.pagetwin.spec.id.ZapReason;
import java.util.Arrays;
import java.util.Set;

/**
 * Runs whole system calls, without letting other threads run in between. Each public operation is equivalent to the
 * sequence of {@link KernelPaths} steps that its javadoc lists. A rejected or failed step ends the call, and the call
 * returns that step's result.
 *
 * <p>Each operation loops over its range. It first offers the next PTEs to a fast path (see {@link PteRuns}), which
 * returns how many it has handled. If that is 0, it takes a single step. {@code BulkTest} checks that both ways reach
 * the same state. Nothing is allocated here except saved tags.
 *
 * <p>Results are {@link ResultCode}s. Steps are named as the specification names them, such as {@code fork.copy-pte}. A
 * <em>run</em> is a sequence of consecutive PTEs that a fast path can handle alike. To <em>zap</em> a PTE is to clear
 * it and release its page or swap slot.
 */
public final class Bulk {
    /** The single steps, for whatever the fast paths do not handle. */
    private final KernelPaths steps;

    /** The kernel's state. */
    private final Core k;

    // The fast paths.
    private final MapRuns mapRuns;
    private final ChangeRuns changeRuns;
    private final ZapRuns zapRuns;
    private final SwapOutRuns swapOutRuns;
    private final SwapInRuns swapInRuns;

    /** Whether no code path is replaced and tag storage is not dynamic. The fast paths imitate only that kernel. */
    private final boolean hasReferencePaths;

    /** Scratch space for the tags of one page. */
    private final byte[] packedTags;

    /** The next frame or slot to try. A call allocates either frames or slots, in ascending order. */
    private int cursor;

    public Bulk(KernelPaths steps, Core k, boolean referencePaths) {
        this.steps = steps;
        this.k = k;
        hasReferencePaths = referencePaths && !k.storage.isDynamic();
        Set<Guarantee> guarantees = Guarantee.of(k.arch);
        zapRuns = new ZapRuns(k, guarantees);
        mapRuns = new MapRuns(k, guarantees);
        changeRuns = new ChangeRuns(k, guarantees);
        swapOutRuns = new SwapOutRuns(k, guarantees, zapRuns);
        swapInRuns = new SwapInRuns(k, guarantees);
        packedTags = new byte[k.geometry.tagBytes()];
    }

    /** The number of PTEs processed so far by the fast loops, which skip the arch hooks. */
    public long batchedPtes() {
        return Arrays.stream(FastLoop.values()).mapToLong(this::batchedPtes).sum();
    }

    /** The number of PTEs processed so far by one fast loop. */
    public long batchedPtes(FastLoop loop) {
        return mapRuns.batchedPtes(loop)
                + changeRuns.batchedPtes(loop)
                + zapRuns.batchedPtes(loop)
                + swapOutRuns.batchedPtes(loop)
                + swapInRuns.batchedPtes(loop);
    }

    /** Whether the fast paths may be used. They report nothing to a hardware listener. */
    private boolean canBatch() {
        return hasReferencePaths && !k.frames.hasListener();
    }

    // ---- system calls

    /** {@code fork}, then {@code fork.copy-pte} until all PTEs are copied. */
    public long fork(int mm, int child) {
        long result = steps.fork.fork(mm, child);
        boolean batching = canBatch();
        while (result == ResultCode.OK && k.calls.is(mm, CallKind.FORKING)) {
            @VpnNo int va = k.calls.va(mm);
            int handled = batching ? mapRuns.fork(mm, child, va, k.geometry.vas() - va) : 0;
            if (handled == 0) {
                result = steps.fork.copyPte(mm, /* dupFails= */ false);
            } else {
                // Move the call on to the address after the run, or end it if no PTE is left.
                steps.fork.proceed(mm, child, va + handled);
            }
        }
        return result;
    }

    /** {@code exit}, then {@code zap} until the address space is gone. */
    public long exit(int mm) {
        long result = steps.exit.exit(mm);
        return result == ResultCode.OK ? finishZapping(mm) : result;
    }

    /** {@code munmap}, then {@code zap} until the range is empty. */
    public long munmap(int mm, @VpnNo int va, int len) {
        long result = steps.munmap.munmap(mm, va, len);
        return result == ResultCode.OK ? finishZapping(mm) : result;
    }

    /** If the process is in the middle of zapping a range, zaps the rest of that range. */
    private long finishZapping(int mm) {
        if (k.calls.is(mm, CallKind.ZAPPING)) {
            if (canBatch()) {
                zapRange(mm, k.calls.va(mm), k.calls.last(mm), k.calls.reason(mm));
                k.zap.finishIfDone(mm);
            }
            while (k.calls.is(mm, CallKind.ZAPPING)) {
                steps.zap.zap(mm);
            }
        }
        return ResultCode.OK;
    }

    /** Zaps all PTEs from {@code first} to {@code last}, a run at a time where possible. The range may be empty. */
    private void zapRange(int mm, int first, int last, ZapReason reason) {
        @VpnNo int va = first > last ? Ids.NO_VPN : k.mms.firstPopulated(mm, first, last);
        while (va != Ids.NO_VPN) {
            int handled = zapRuns.zap(mm, va, last - va + 1);
            if (handled == 0) {
                k.zap.zapPteOrPmd(mm, va, reason);
                handled = 1;
            }
            va = va + handled > last ? Ids.NO_VPN : k.mms.firstPopulated(mm, va + handled, last);
        }
    }

    /**
     * {@code mprotect}, then {@code mprotect.change-pte} until the range is done. Where a page needs tags and has none
     * yet, {@code mprotect.clear-tags} comes first.
     */
    public long mprotect(int mm, @VpnNo int va, int len, Prot prot, boolean mte) {
        long result = steps.mprotect.mprotect(mm, va, len, prot, mte);
        boolean batching = canBatch();
        while (result == ResultCode.OK && k.calls.is(mm, CallKind.PROTECTING)) {
            @VpnNo int at = k.calls.va(mm);
            @VpnNo int last = k.calls.last(mm);
            int handled = batching ? changeRuns.protect(steps.mprotect, mm, at, last - at + 1) : 0;
            if (handled == 0) {
                result = mprotectPte(mm);
            } else {
                steps.mprotect.proceed(mm, at + handled, last);
            }
        }
        return result;
    }

    /** Changes the next PTE by single steps, and clears its page's tags first if that is required. */
    private long mprotectPte(int mm) {
        long result = steps.mprotect.changePte(mm);
        if (ResultCode.isRejected(result) && ResultCode.rejection(result) == Rejection.TAGS_NOT_CLEARED) {
            result = steps.mprotect.clearTags(mm);
            return result == ResultCode.OK ? steps.mprotect.changePte(mm) : result;
        }
        return result;
    }

    /**
     * {@code mremap}, then {@code mremap.clear} until the destination and truncated tail are empty, then
     * {@code mremap.move-pte} until all PTEs have moved. Shrinking in place uses {@code zap} instead.
     *
     * @param len the old length, in pages
     * @param size the new length, in pages
     * @param to the new address
     */
    public long mremap(int mm, @VpnNo int va, int len, int size, @VpnNo int to) {
        long result = steps.mremap.mremap(mm, va, len, size, to);
        if (result != ResultCode.OK) {
            return result;
        }
        if (!k.calls.is(mm, CallKind.MOVING)) {
            // The VMA was resized in place.
            return finishZapping(mm);
        }
        boolean batching = canBatch();
        if (batching && isClearingForMove(mm)) {
            zapDestinationAndTail(mm, va, len, size, to);
            // If both ranges are now empty, the call goes on to move PTEs.
            steps.mremap.startIfClear(mm);
        }
        while (result == ResultCode.OK && isClearingForMove(mm)) {
            result = steps.mremap.clear(mm);
        }
        @VpnNo int last = Ids.vpn(va + Math.min(len, size) - 1);
        while (result == ResultCode.OK && k.calls.is(mm, CallKind.MOVING)) {
            @VpnNo int at = k.calls.next(mm);
            int handled = batching ? changeRuns.move(mm, at, Ids.vpn(to + at - va), last - at + 1) : 0;
            if (handled == 0) {
                result = steps.mremap.movePte(mm, /* tableFails= */ false);
            } else {
                steps.mremap.proceed(mm, at + handled);
            }
        }
        return result;
    }

    /** Whether an mremap is still emptying its destination and truncated tail, and so has no next PTE to move. */
    private boolean isClearingForMove(int mm) {
        return k.calls.is(mm, CallKind.MOVING) && k.calls.next(mm) == Ids.NO_VPN;
    }

    /** Zaps mremap's destination and truncated tail, in address order. */
    private void zapDestinationAndTail(int mm, @VpnNo int va, int len, int size, @VpnNo int to) {
        if (to < va) {
            zapRange(mm, to, to + size - 1, ZapReason.MUNMAP);
        }
        zapRange(mm, va + size, va + len - 1, ZapReason.MUNMAP);
        if (to > va) {
            zapRange(mm, to, to + size - 1, ZapReason.MUNMAP);
        }
    }

    /**
     * For each page of the range: a write {@code fault}, then a {@code store} of {@code value}. Uses consecutive frames
     * from {@code firstPage}.
     */
    public long populate(int mm, @VpnNo int va, int len, @PfnNo int firstPage, int value) {
        if (va + len > k.geometry.vas() || firstPage + len > k.geometry.frames()) {
            return ResultCode.rejected(Rejection.OUT_OF_RANGE);
        }
        boolean batching = canBatch();
        int i = 0;
        while (i < len) {
            @VpnNo int at = Ids.vpn(va + i);
            @PfnNo int page = Ids.pfn(firstPage + i);
            long result = steps.fault.fault(mm, at, /* write= */ true, page);
            if (result == ResultCode.OK) {
                result = steps.store.store(mm, at, value);
            }
            if (result != ResultCode.OK) {
                return result;
            }
            i++;
            if (batching) {
                // The steps have checked the VMA, so the fast path can do the following pages with the same flags.
                i += populateFollowing(mm, at, page, len - i, value);
            }
        }
        return ResultCode.OK;
    }

    /** Populates the pages after {@code va} while their VMA flags match. Returns their number. */
    private int populateFollowing(int mm, @VpnNo int va, @PfnNo int page, int max, int value) {
        int done = 0;
        while (done < max) {
            @VpnNo int nextVa = Ids.vpn(va + 1 + done);
            if (k.mms.vma(mm, nextVa) != k.mms.vma(mm, va)) {
                break;
            }
            int handled = mapRuns.populate(mm, nextVa, max - done, Ids.pfn(page + 1 + done), value);
            if (handled == 0) {
                break;
            }
            done += handled;
        }
        return done;
    }

    /** {@code stg} (store a memory tag) on each granule of each page of the range. */
    public long setTags(int mm, @VpnNo int va, int len, TagPattern pattern) {
        if (va + len > k.geometry.vas()) {
            return ResultCode.rejected(Rejection.OUT_OF_RANGE);
        }
        int granules = k.geometry.granules();
        boolean batching = canBatch();
        for (int i = 0; i < len; i++) {
            @VpnNo int at = Ids.vpn(va + i);
            // The first granule always takes a real step. Without batching, so do the others.
            long result = steps.stg.stg(mm, at, /* granule= */ 0, pattern.tag(i, 0));
            if (!batching) {
                for (int granule = 1; granule < granules && result == ResultCode.OK; granule++) {
                    result = steps.stg.stg(mm, at, granule, pattern.tag(i, granule));
                }
            }
            if (result != ResultCode.OK) {
                return result;
            }
            if (batching) {
                // The first store has checked the access and dirtied the PTE. Write all tags of the page at once.
                for (int granule = 0; granule < granules; granule++) {
                    NibbleTags.set(packedTags, /* base= */ 0, granule, pattern.tag(i, granule));
                }
                k.frames.setTags(PteCodec.pfn(k.mms.pte(mm, at)), packedTags);
            }
        }
        return ResultCode.OK;
    }

    // ---- swap

    /**
     * Swaps out each order-0 page that is mapped in the range:
     *
     * <ol>
     *   <li>{@code reclaim.add-to-swap} to the next free slot from {@code firstSlot}, or {@code reclaim.isolate} if the
     *       page is in the swap cache.
     *   <li>{@code reclaim.unmap}.
     *   <li>{@code reclaim.writeback} if the page is dirty. On an asynchronous device, {@code reclaim.end-writeback}
     *       and {@code reclaim.isolate} follow.
     *   <li>{@code reclaim.drop}.
     * </ol>
     *
     * <p>If a step is rejected or fails, or the page has other mappings, the page is skipped with
     * {@code reclaim.putback}.
     */
    public long swapOut(int mm, @VpnNo int va, int len, @SlotNo int firstSlot) {
        if (va + len > k.geometry.vas()) {
            return ResultCode.rejected(Rejection.OUT_OF_RANGE);
        }
        cursor = firstSlot;
        int last = va + len - 1;
        @VpnNo int at = k.mms.firstWithPage(mm, va, last);
        while (at != Ids.NO_VPN) {
            int handled = swapOutRun(mm, at, last - at + 1);
            if (handled == 0) {
                long pte = k.mms.pte(mm, at);
                if (PteCodec.isPresent(pte) && !k.frames.large(PteCodec.pfn(pte))) {
                    swapOutPage(mm, at, PteCodec.pfn(pte));
                }
                handled = 1;
            }
            at = at + handled > last ? Ids.NO_VPN : k.mms.firstWithPage(mm, at + handled, last);
        }
        return ResultCode.OK;
    }

    /** Offers the PTEs from {@code va} to the fast path. Returns how many it has swapped out. */
    private int swapOutRun(int mm, @VpnNo int va, int max) {
        if (!canBatch()) {
            return 0;
        }
        @SlotNo int slot = nextSlot();
        if (slot == Ids.NO_SLOT) {
            return 0;
        }
        int handled = swapOutRuns.swapOutRun(mm, va, max, slot);
        cursor += handled;
        return handled;
    }

    /** Swaps out one page: by its fast path if possible, otherwise by the steps that {@link #swapOut} lists. */
    private void swapOutPage(int mm, @VpnNo int va, @PfnNo int pfn) {
        @SlotNo int slot = nextSlot();
        boolean canTryFastPath = slot != Ids.NO_SLOT && canBatch() && swapOutRuns.permitsReclaim(mm);
        if (canTryFastPath && swapOutRuns.swapOut(mm, va, slot)) {
            return;
        }
        long isolated = k.frames.inSwapCache(pfn) ? steps.reclaim.isolate(pfn) : steps.reclaim.addToSwap(pfn, slot);
        if (isolated != ResultCode.OK) {
            return;
        }
        boolean canDrop = steps.reclaim.unmap(mm, va, /* dupFails= */ false, FailNth.NEVER) == ResultCode.OK
                && k.frames.mapcount(pfn) == 0;
        if (canDrop && k.frames.dirty(pfn)) {
            canDrop = tryWriteBack(pfn);
        }
        if (canDrop) {
            steps.reclaim.drop(pfn, /* busy= */ false);
        } else {
            steps.reclaim.putback(pfn);
        }
    }

    /** Writes an isolated page to swap, and waits for the write. Returns whether the page can now be dropped. */
    private boolean tryWriteBack(@PfnNo int pfn) {
        if (steps.reclaim.writeback(pfn, FailNth.NEVER) != ResultCode.OK || k.frames.isFree(pfn)) {
            return false;
        }
        boolean isStillBeingWritten = k.frames.writeback(pfn);
        if (!isStillBeingWritten) {
            return true;
        }
        // An asynchronous device has unlocked the page, so it must be isolated again.
        steps.reclaim.endWriteback(pfn);
        return steps.reclaim.isolate(pfn) == ResultCode.OK;
    }

    /** Advances the cursor to a free slot and returns it, or {@link Ids#NO_SLOT} if none is left. */
    private @SlotNo int nextSlot() {
        while (cursor < k.geometry.slots() && !k.swap.isFree(Ids.slot(cursor))) {
            cursor++;
        }
        return cursor < k.geometry.slots() ? Ids.slot(cursor) : Ids.NO_SLOT;
    }

    /** Advances the cursor to a free frame and returns it, or {@link Ids#NO_PFN} if none is left. */
    private @PfnNo int nextFrame() {
        while (cursor < k.geometry.frames() && !k.frames.isFree(Ids.pfn(cursor))) {
            cursor++;
        }
        return cursor < k.geometry.frames() ? Ids.pfn(cursor) : Ids.NO_PFN;
    }

    /**
     * Faults in each swap entry of the range:
     *
     * <ol>
     *   <li>{@code swap-in.lookup}.
     *   <li>{@code swap-in.read} into the next free frame from {@code firstPage}, unless the page is in the swap cache.
     *   <li>{@code swap-in.map}.
     *   <li>{@code free-swap} if the swap count is now 0.
     * </ol>
     */
    public long swapIn(int mm, @VpnNo int va, int len, @PfnNo int firstPage) {
        if (va + len > k.geometry.vas()) {
            return ResultCode.rejected(Rejection.OUT_OF_RANGE);
        }
        cursor = firstPage;
        int last = va + len - 1;
        @VpnNo int at = k.mms.firstSwapped(mm, va, last);
        while (at != Ids.NO_VPN) {
            int handled = swapInRun(mm, at, last - at + 1, /* fault= */ true);
            if (handled == 0) {
                long result = swapInPage(mm, at);
                if (result != ResultCode.OK) {
                    return result;
                }
                handled = 1;
            }
            at = at + handled > last ? Ids.NO_VPN : k.mms.firstSwapped(mm, at + handled, last);
        }
        return ResultCode.OK;
    }

    /** Swaps in one page: by its fast path if possible, otherwise by the steps that {@link #swapIn} lists. */
    private long swapInPage(int mm, @VpnNo int va) {
        @SlotNo int slot = k.swap.slot(k.mms.pte(mm, va));
        if (canBatch() && swapInRuns.faultCanRead(mm, va, slot) && nextFrame() != Ids.NO_PFN) {
            swapInRuns.swapIn(mm, va, slot, nextFrame(), /* fault= */ true);
            return ResultCode.OK;
        }
        long result = steps.swapIn.lookup(mm, va);
        if (result == ResultCode.OK && k.calls.page(mm) == Ids.NO_PFN) {
            // The lookup found no page in the swap cache.
            result = steps.swapIn.read(mm, nextFrame(), /* bypass= */ false);
        }
        if (result == ResultCode.OK) {
            result = steps.swapIn.map(mm);
        }
        if (result == ResultCode.OK) {
            freeSwapIfUnused(slot);
        }
        return result;
    }

    /**
     * Offers the swap entries from {@code va} to the fast path. Returns how many it has swapped in.
     *
     * @param fault true for a page fault, false for swapoff
     */
    private int swapInRun(int mm, @VpnNo int va, int max, boolean fault) {
        if (!canBatch()) {
            return 0;
        }
        @PfnNo int frame = nextFrame();
        if (frame == Ids.NO_PFN) {
            return 0;
        }
        int handled = swapInRuns.swapInRun(mm, va, max, frame, fault);
        if (handled != 0) {
            cursor = swapInRuns.lastFrame();
        }
        return handled;
    }

    /** Removes the slot's page from the swap cache if no swap entry refers to the slot. */
    private void freeSwapIfUnused(@SlotNo int slot) {
        @PfnNo int cached = k.swap.cachedAt(slot);
        if (cached != Ids.NO_PFN && k.swap.count(slot) == 0) {
            steps.freeSwap.freeSwap(cached);
        }
    }

    /**
     * Turns a swap device off, in time linear in the number of swap entries. Rejected steps are skipped.
     *
     * <ol>
     *   <li>{@code swapoff}.
     *   <li>For each swap entry of the device in each address space: {@code readahead} into the next free frame from
     *       {@code firstPage}, unless the page is in the swap cache; {@code unuse}; and {@code free-swap} if the swap
     *       count is 0.
     *   <li>For each swap entry of the device in the shmem file: {@code readahead} likewise, and {@code shmem.unuse}.
     *   <li>{@code free-swap} for what remains in the swap cache.
     *   <li>{@code swapoff.finish}, whose result is returned.
     * </ol>
     */
    public long swapoff(int device, @PfnNo int firstPage) {
        long result = steps.swapoff.swapoff(device);
        if (result != ResultCode.OK) {
            return result;
        }
        cursor = firstPage;
        for (int mm = 0; mm < k.geometry.mms(); mm++) {
            unuseMm(mm, device);
        }
        for (int off = 0; off < k.geometry.offsets(); off++) {
            @SlotNo int slot = k.cache.slot(off);
            if (slot != Ids.NO_SLOT && k.geometry.swapDeviceOf(slot) == device) {
                readIntoSwapCache(slot);
                steps.shmem.unuse(off);
            }
        }
        int first = k.geometry.firstSlot(device);
        // Stop as soon as no slot of the device is in use.
        for (int i = 0; i < k.geometry.slotsPerDevice() && k.swap.inUse(device); i++) {
            freeSwapIfUnused(Ids.slot(first + i));
        }
        return steps.swapoff.finish(device);
    }

    /** {@code unuse_mm}: swaps in all entries of an address space that are on the device. */
    private void unuseMm(int mm, int device) {
        @VpnNo int last = k.mms.lastVa();
        @VpnNo int at = k.mms.firstSwapped(mm, 0, last);
        while (at != Ids.NO_VPN) {
            @SlotNo int slot = k.swap.slot(k.mms.pte(mm, at));
            boolean isOnDevice = k.geometry.swapDeviceOf(slot) == device;
            // An entry of another device is skipped.
            int handled = isOnDevice ? swapInRun(mm, at, last - at + 1, /* fault= */ false) : 1;
            if (handled == 0) {
                unusePte(mm, at, slot);
                handled = 1;
            }
            at = at + handled > last ? Ids.NO_VPN : k.mms.firstSwapped(mm, at + handled, last);
        }
    }

    /** Swaps in one entry for swapoff: by its fast path if possible, otherwise by single steps. */
    private void unusePte(int mm, @VpnNo int va, @SlotNo int slot) {
        @PfnNo int frame = nextFrame();
        // A guard returns the reason for a rejection, or null if there is none.
        boolean canRead = !k.calls.writeLocked(mm) && k.guards.canReadSlot(slot) == null;
        boolean canUseFastPath = canRead && frame != Ids.NO_PFN && canBatch();
        if (canUseFastPath) {
            swapInRuns.swapIn(mm, va, slot, frame, /* fault= */ false);
        } else {
            readIntoSwapCache(slot);
            steps.unuse.unuse(mm, va);
            freeSwapIfUnused(slot);
        }
    }

    /** Reads the slot into the next free frame, unless it is in the swap cache already or no frame is left. */
    private void readIntoSwapCache(@SlotNo int slot) {
        @PfnNo int frame = k.swap.cachedAt(slot) == Ids.NO_PFN ? nextFrame() : Ids.NO_PFN;
        if (frame != Ids.NO_PFN) {
            steps.readahead.readahead(slot, frame);
        }
    }
}
