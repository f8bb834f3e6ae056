package dev.pagetwin.impl.bulk;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.arch.Guarantee;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.NibbleTags;
import dev.pagetwin.impl.path.KernelPaths;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import dev.pagetwin.spec.id.ZapReason;
import java.util.Arrays;
import java.util.Set;

/**
 * Runs whole operations, such as a munmap or the swap-out of a range. No other thread runs in between.
 *
 * <p>Each public operation here is equivalent to the sequence of steps that its javadoc lists. A step is rejected if
 * its precondition does not hold, and fails if it returns an errno. Unless its javadoc says otherwise, the operation
 * then ends with that result.
 *
 * <p>Single steps are slow, so each of the manager's system calls loops over its range like this:
 *
 * <ol>
 *   <li>Offer the next PTEs to a <em>fast path</em>. The fast path handles a <em>run</em>, as many consecutive PTEs as
 *       it can treat alike, and returns their number.
 *   <li>If that number is 0, handle one PTE with single steps.
 * </ol>
 *
 * <p>For example, take a munmap of 100 PTEs, of which the 41st is a migration entry. The fast path zaps the first 40
 * and returns 40. Offered the 41st, it returns 0, so a single step zaps that entry. The fast path then zaps the last
 * 59.
 *
 * <p>Populating, swapping and swapoff take only single steps. They serve the checker, which sets up its large machines
 * with them. The manager chooses each frame and slot by itself.
 *
 * <p>Addresses and lengths are in pages.
 */
public final class Bulk {
    private final KernelPaths steps;

    private final Core k;

    private final FastPathPermission fastPaths;

    private final ForkRuns forkRuns;
    private final ProtectRuns protectRuns;
    private final MoveRuns moveRuns;
    private final ZapRuns zapRuns;

    private final RangeSwapOut rangeSwapOut;
    private final RangeSwapIn rangeSwapIn;

    private final byte[] packedTags;

    /** @param referencePaths whether all steps are the standard ones, with none replaced by a variant */
    public Bulk(KernelPaths steps, Core k, boolean referencePaths) {
        this.steps = steps;
        this.k = k;
        fastPaths = new FastPathPermission(k, referencePaths);
        Set<Guarantee> guarantees = Guarantee.of(k.arch);
        zapRuns = new ZapRuns(k, guarantees);
        forkRuns = new ForkRuns(k, guarantees);
        protectRuns = new ProtectRuns(k, guarantees);
        moveRuns = new MoveRuns(k, guarantees);
        rangeSwapOut = new RangeSwapOut(steps, k);
        rangeSwapIn = new RangeSwapIn(steps, k);
        packedTags = new byte[k.geometry.tagBytes()];
    }

    // ---- system calls

    /** {@code fork}, then {@code fork.copy-pte} until all PTEs are copied. */
    public long fork(int mm, int child) {
        long result = steps.fork.fork(mm, child);
        boolean useFastPaths = fastPaths.isGrantedEvenWithoutTagStorage();
        while (result == ResultCode.OK && k.calls.is(mm, CallKind.FORKING)) {
            @VpnNo int va = k.calls.va(mm);
            int handled = useFastPaths ? forkRuns.fork(mm, child, va, k.geometry.vas() - va) : 0;
            if (handled == 0) {
                result = steps.fork.copyPte(mm, /* dupFails= */ false);
            } else {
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

    private long finishZapping(int mm) {
        if (k.calls.is(mm, CallKind.ZAPPING)) {
            if (fastPaths.isGrantedEvenWithoutTagStorage()) {
                zapRange(mm, k.calls.va(mm), k.calls.last(mm), k.calls.reason(mm));
                // The range is empty now, so this ends the call.
                k.zap.finishIfDone(mm);
            }
            while (k.calls.is(mm, CallKind.ZAPPING)) {
                steps.zap.zap(mm);
            }
        }
        return ResultCode.OK;
    }

    /** The range may be empty. */
    private void zapRange(int mm, int first, int last, ZapReason reason) {
        @VpnNo int va = nextPopulated(mm, first, last);
        while (va != Ids.NO_VPN) {
            int handled = zapRuns.zap(mm, va, last - va + 1);
            if (handled == 0) {
                k.zap.zapPteOrPmd(mm, va, reason);
                handled = 1;
            }
            va = nextPopulated(mm, va + handled, last);
        }
    }

    private @VpnNo int nextPopulated(int mm, int first, int last) {
        return first > last ? Ids.NO_VPN : k.mms.firstPopulated(mm, first, last);
    }

    /**
     * {@code mprotect}, then {@code mprotect.change-pte} until the range is done. Where a page needs tags and has none
     * yet, {@code mprotect.clear-tags} comes first, except in a PMD mapping.
     */
    public long mprotect(int mm, @VpnNo int va, int len, Prot prot, boolean mte) {
        long result = steps.mprotect.mprotect(mm, va, len, prot, mte);
        boolean useFastPaths = fastPaths.isGranted();
        while (result == ResultCode.OK && k.calls.is(mm, CallKind.PROTECTING)) {
            @VpnNo int at = k.calls.va(mm);
            @VpnNo int last = k.calls.last(mm);
            int handled = useFastPaths ? protectRuns.protect(steps.mprotect, mm, at, last - at + 1) : 0;
            if (handled == 0) {
                result = mprotectPte(mm);
            } else {
                steps.mprotect.proceed(mm, at + handled, last);
            }
        }
        return result;
    }

    /**
     * Changes the next PTE by single steps. The change is rejected if it would expose tags that were never initialised.
     * This method then clears the page's tags and tries again.
     */
    private long mprotectPte(int mm) {
        long result = steps.mprotect.changePte(mm);
        boolean mustClearTagsFirst =
                ResultCode.isRejected(result) && ResultCode.rejection(result) == Rejection.TAGS_NOT_CLEARED;
        if (mustClearTagsFirst) {
            result = steps.mprotect.clearTags(mm);
            return result == ResultCode.OK ? steps.mprotect.changePte(mm) : result;
        }
        return result;
    }

    /**
     * {@code mremap}, then {@code mremap.clear} until the destination and the tail (the old range beyond
     * {@code newLen}) are empty, then {@code mremap.move-pte} until all PTEs have moved; a shrink in place needs only
     * {@code mremap} and {@code zap}. Lengths are in pages, and {@code to} is {@code Ids.NO_VPN} to resize in place.
     */
    public long mremap(int mm, @VpnNo int va, int len, int newLen, @VpnNo int to) {
        long result = steps.mremap.mremap(mm, va, len, newLen, to);
        if (result != ResultCode.OK) {
            return result;
        }
        if (!k.calls.is(mm, CallKind.MOVING)) {
            // The VMA was resized in place. If it has shrunk, its tail remains to be zapped.
            return finishZapping(mm);
        }
        boolean useFastPaths = fastPaths.isGranted();
        if (useFastPaths && isClearingForMove(mm)) {
            zapDestinationAndTail(mm, va, len, newLen, to);
            // If both ranges are now empty, the call goes on to move PTEs.
            steps.mremap.beginMovingIfCleared(mm);
        }
        while (result == ResultCode.OK && isClearingForMove(mm)) {
            result = steps.mremap.clear(mm);
        }
        // Only the pages that fit in both the old and the new length are moved.
        @VpnNo int last = Ids.vpn(va + Math.min(len, newLen) - 1);
        while (result == ResultCode.OK && k.calls.is(mm, CallKind.MOVING)) {
            @VpnNo int at = k.calls.mremapNext(mm);
            @VpnNo int destination = Ids.vpn(to + at - va);
            int handled = useFastPaths ? moveRuns.move(mm, at, destination, last - at + 1) : 0;
            if (handled == 0) {
                result = steps.mremap.movePte(mm, /* tableFails= */ false);
            } else {
                steps.mremap.proceed(mm, at + handled);
            }
        }
        return result;
    }

    private boolean isClearingForMove(int mm) {
        return k.calls.is(mm, CallKind.MOVING) && k.calls.mremapNext(mm) == Ids.NO_VPN;
    }

    private void zapDestinationAndTail(int mm, @VpnNo int va, int len, int newLen, @VpnNo int to) {
        // The single steps zap the lower range first. The tail is an empty range unless the mapping shrinks.
        if (to < va) {
            zapRange(mm, to, to + newLen - 1, ZapReason.MUNMAP);
        }
        zapRange(mm, va + newLen, va + len - 1, ZapReason.MUNMAP);
        if (to > va) {
            zapRange(mm, to, to + newLen - 1, ZapReason.MUNMAP);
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
        long result = ResultCode.OK;
        for (int i = 0; i < len && result == ResultCode.OK; i++) {
            result = steps.fault.fault(mm, Ids.vpn(va + i), /* write= */ true, Ids.pfn(firstPage + i));
            if (result == ResultCode.OK) {
                result = steps.store.store(mm, Ids.vpn(va + i), value);
            }
        }
        return result;
    }

    /** {@code stg} (store a memory tag) on each granule of each page of the range. */
    public long setTags(int mm, @VpnNo int va, int len, TagPattern pattern) {
        if (va + len > k.geometry.vas()) {
            return ResultCode.rejected(Rejection.OUT_OF_RANGE);
        }
        boolean useFastPaths = fastPaths.isGrantedEvenWithoutTagStorage();
        for (int i = 0; i < len; i++) {
            @VpnNo int at = Ids.vpn(va + i);
            long result = useFastPaths ? setPageTagsAtOnce(mm, at, pattern, i) : setPageTagsBySteps(mm, at, pattern, i);
            if (result != ResultCode.OK) {
                return result;
            }
        }
        return ResultCode.OK;
    }

    private long setPageTagsBySteps(int mm, @VpnNo int va, TagPattern pattern, int pageInRange) {
        long result = steps.stg.stg(mm, va, /* granule= */ 0, pattern.tag(pageInRange, 0));
        for (int granule = 1; granule < k.geometry.granules() && result == ResultCode.OK; granule++) {
            result = steps.stg.stg(mm, va, granule, pattern.tag(pageInRange, granule));
        }
        return result;
    }

    private long setPageTagsAtOnce(int mm, @VpnNo int va, TagPattern pattern, int pageInRange) {
        // One real step dirties the PTE, and checks the access. A page that is accessible has tag storage.
        long result = steps.stg.stg(mm, va, /* granule= */ 0, pattern.tag(pageInRange, 0));
        if (result != ResultCode.OK) {
            return result;
        }
        int granules = k.geometry.granules();
        for (int granule = 0; granule < granules; granule++) {
            NibbleTags.set(packedTags, /* base= */ 0, granule, pattern.tag(pageInRange, granule));
        }
        k.frames.setTags(PteCodec.pfn(k.mms.pte(mm, va)), packedTags);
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
     * <p>If a step is rejected or fails, or the page has other mappings, the page stays in memory
     * ({@code reclaim.putback}), and the operation goes on with the next page.
     */
    public long swapOut(int mm, @VpnNo int va, int len, @SlotNo int firstSlot) {
        return rangeSwapOut.swapOut(mm, va, len, firstSlot);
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
        return rangeSwapIn.swapIn(mm, va, len, firstPage);
    }

    /**
     * Turns a swap device off. Rejected steps in items 2 to 4 are skipped.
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
        return rangeSwapIn.swapoff(device, firstPage);
    }

    // ---- statistics

    /** The number of PTEs handled so far by the {@code FastLoop}s. */
    public long batchedPtes() {
        return Arrays.stream(FastLoop.values()).mapToLong(this::batchedPtes).sum();
    }

    public long batchedPtes(FastLoop loop) {
        return forkRuns.batchedPtes(loop)
                + protectRuns.batchedPtes(loop)
                + moveRuns.batchedPtes(loop)
                + zapRuns.batchedPtes(loop);
    }
}
