package dev.pagetwin.impl.bulk;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.arch.Guarantee;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.NibbleTags;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.FailNth;
import dev.pagetwin.impl.path.KernelPaths;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import dev.pagetwin.spec.id.ZapReason;
import java.util.Arrays;
import java.util.Set;

/**
 * Runs system calls to completion, without interleaving. Each method is equivalent to the sequence of
 * {@link KernelPaths} steps in its javadoc. A rejected or failed step ends the call and gives its result.
 *
 * <p>Common cases use the batched fast paths of {@link PteRuns}; the rest fall back to single steps. {@code BulkTest}
 * checks that both reach the same state. A cursor replaces rescanning the range, since nothing can repopulate it
 * meanwhile. Allocates nothing except saved tags.
 */
public final class Bulk {
    private final KernelPaths steps;
    private final Core k;
    private final MapRuns mapRuns;
    private final ChangeRuns changeRuns;
    private final ZapRuns zapRuns;
    private final SwapOutRuns swapOutRuns;
    private final SwapInRuns swapInRuns;
    private final boolean reference;
    private final byte[] packed;

    /** The next frame or slot to try allocating. */
    private int cursor;

    public Bulk(KernelPaths steps, Core k, boolean referencePaths) {
        this.steps = steps;
        this.k = k;
        reference = referencePaths && !k.storage.isDynamic();
        Set<Guarantee> design = Guarantee.of(k.arch);
        zapRuns = new ZapRuns(k, design);
        mapRuns = new MapRuns(k, design);
        changeRuns = new ChangeRuns(k, design);
        swapOutRuns = new SwapOutRuns(k, design, zapRuns);
        swapInRuns = new SwapInRuns(k, design);
        packed = new byte[k.geometry.tagBytes()];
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

    /** Whether the batched fast paths may be used. */
    private boolean canBatch() {
        return reference && !k.frames.hasListener();
    }

    // ---- system calls

    /** {@code fork}, then {@code fork.copy-pte} until all PTEs are copied. */
    public long fork(int mm, int child) {
        long answer = steps.fork.fork(mm, child);
        boolean batching = canBatch();
        while (answer == ResultCode.OK && k.calls.is(mm, CallKind.FORKING)) {
            @VpnNo int va = k.calls.va(mm);
            int n = batching ? mapRuns.fork(mm, child, va, k.geometry.vas() - va) : 0;
            if (n == 0) {
                answer = steps.fork.copyPte(mm, /* dupFails= */ false);
            } else {
                steps.fork.proceed(mm, child, va + n);
            }
        }
        return answer;
    }

    /** {@code exit}, then {@code zap} until the address space is gone. */
    public long exit(int mm) {
        long answer = steps.exit.exit(mm);
        return answer == ResultCode.OK ? zap(mm) : answer;
    }

    /** {@code munmap}, then {@code zap} until the range is empty. */
    public long munmap(int mm, @VpnNo int va, int len) {
        long answer = steps.munmap.munmap(mm, va, len);
        return answer == ResultCode.OK ? zap(mm) : answer;
    }

    private long zap(int mm) {
        if (k.calls.is(mm, CallKind.ZAPPING)) {
            if (canBatch()) {
                zap(mm, k.calls.va(mm), k.calls.last(mm), k.calls.reason(mm));
                k.zap.finishIfDone(mm);
            }
            while (k.calls.is(mm, CallKind.ZAPPING)) {
                steps.zap.zap(mm);
            }
        }
        return ResultCode.OK;
    }

    private void zap(int mm, int first, int last, ZapReason reason) {
        @VpnNo int va = first > last ? Ids.NO_VPN : k.mms.firstPopulated(mm, first, last);
        while (va != Ids.NO_VPN) {
            int n = zapRuns.zap(mm, va, last - va + 1);
            if (n == 0) {
                k.zap.zapPteOrPmd(mm, va, reason);
                n = 1;
            }
            va = va + n > last ? Ids.NO_VPN : k.mms.firstPopulated(mm, va + n, last);
        }
    }

    /**
     * {@code mprotect}, then {@code mprotect.change-pte} until the range is done, each after
     * {@code mprotect.clear-tags} where a page has no tags yet.
     */
    public long mprotect(int mm, @VpnNo int va, int len, Prot prot, boolean mte) {
        long answer = steps.mprotect.mprotect(mm, va, len, prot, mte);
        boolean batching = canBatch();
        while (answer == ResultCode.OK && k.calls.is(mm, CallKind.PROTECTING)) {
            @VpnNo int at = k.calls.va(mm);
            @VpnNo int last = k.calls.last(mm);
            int n = batching ? changeRuns.protect(steps.mprotect, mm, at, last - at + 1) : 0;
            if (n == 0) {
                answer = mprotectPte(mm);
            } else {
                steps.mprotect.proceed(mm, at + n, last);
            }
        }
        return answer;
    }

    private long mprotectPte(int mm) {
        long answer = steps.mprotect.changePte(mm);
        if (ResultCode.isRejected(answer) && ResultCode.rejection(answer) == Rejection.TAGS_NOT_CLEARED) {
            answer = steps.mprotect.clearTags(mm);
            return answer == ResultCode.OK ? steps.mprotect.changePte(mm) : answer;
        }
        return answer;
    }

    /**
     * {@code mremap}, then {@code mremap.clear} until the destination and truncated tail are empty, then
     * {@code mremap.move-pte} until all PTEs have moved. Shrinking in place uses {@code zap} instead.
     */
    public long mremap(int mm, @VpnNo int va, int len, int size, @VpnNo int to) {
        long answer = steps.mremap.mremap(mm, va, len, size, to);
        if (answer != ResultCode.OK || !k.calls.is(mm, CallKind.MOVING)) {
            return answer == ResultCode.OK ? zap(mm) : answer;
        }
        boolean batching = canBatch();
        if (batching && k.calls.next(mm) == Ids.NO_VPN) {
            clear(mm, va, len, size, to);
            steps.mremap.startIfClear(mm);
        }
        while (answer == ResultCode.OK && k.calls.is(mm, CallKind.MOVING) && k.calls.next(mm) == Ids.NO_VPN) {
            answer = steps.mremap.clear(mm);
        }
        @VpnNo int last = Ids.vpn(va + Math.min(len, size) - 1);
        while (answer == ResultCode.OK && k.calls.is(mm, CallKind.MOVING)) {
            @VpnNo int at = k.calls.next(mm);
            int n = batching ? changeRuns.move(mm, at, Ids.vpn(to + at - va), last - at + 1) : 0;
            if (n == 0) {
                answer = steps.mremap.movePte(mm, /* tableFails= */ false);
            } else {
                steps.mremap.proceed(mm, at + n);
            }
        }
        return answer;
    }

    /** Zaps mremap's destination and truncated tail, in address order. */
    private void clear(int mm, @VpnNo int va, int len, int size, @VpnNo int to) {
        if (to < va) {
            zap(mm, to, to + size - 1, ZapReason.MUNMAP);
        }
        zap(mm, va + size, va + len - 1, ZapReason.MUNMAP);
        if (to > va) {
            zap(mm, to, to + size - 1, ZapReason.MUNMAP);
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
            long answer = steps.fault.fault(mm, at, /* write= */ true, page);
            if (answer == ResultCode.OK) {
                answer = steps.store.store(mm, at, value);
            }
            if (answer != ResultCode.OK) {
                return answer;
            }
            i++;

            i += batching ? populateLike(mm, at, page, len - i, value) : 0;
        }
        return ResultCode.OK;
    }

    /** Populates the pages after {@code va} while their VMA flags match. Returns their number. */
    private int populateLike(int mm, @VpnNo int va, @PfnNo int page, int max, int value) {
        int done = 0;
        int n = 1;
        while (n > 0 && done < max && k.mms.vma(mm, Ids.vpn(va + 1 + done)) == k.mms.vma(mm, va)) {
            n = mapRuns.populate(mm, Ids.vpn(va + 1 + done), max - done, Ids.pfn(page + 1 + done), value);
            done += n;
        }
        return done;
    }

    /** {@code stg} on each granule of each page of the range. */
    public long setTags(int mm, @VpnNo int va, int len, TagPattern pattern) {
        if (va + len > k.geometry.vas()) {
            return ResultCode.rejected(Rejection.OUT_OF_RANGE);
        }
        int granules = k.geometry.granules();
        boolean batching = canBatch();
        for (int i = 0; i < len; i++) {
            @VpnNo int at = Ids.vpn(va + i);
            long answer = steps.stg.stg(mm, at, 0, pattern.tag(i, 0));
            for (int granule = 1; granule < granules && answer == ResultCode.OK && !batching; granule++) {
                answer = steps.stg.stg(mm, at, granule, pattern.tag(i, granule));
            }
            if (answer != ResultCode.OK) {
                return answer;
            }
            if (batching) {
                for (int granule = 0; granule < granules; granule++) {
                    NibbleTags.set(packed, 0, granule, pattern.tag(i, granule));
                }
                k.frames.setTags(PteCodec.pfn(k.mms.pte(mm, at)), packed);
            }
        }
        return ResultCode.OK;
    }

    // ---- swap

    /**
     * For each order-0 page mapped in the range: {@code reclaim.add-to-swap} to the next free slot from
     * {@code firstSlot}, or {@code reclaim.isolate} if it is in the swap cache; {@code reclaim.unmap}; and if it has no
     * other mapping, {@code reclaim.writeback} if it is dirty, {@code reclaim.end-writeback} and
     * {@code reclaim.isolate} if the device is asynchronous, and {@code reclaim.drop}. If a step is rejected or fails,
     * or other mappings remain, the page is skipped with {@code reclaim.putback}.
     */
    public long swapOut(int mm, @VpnNo int va, int len, @SlotNo int firstSlot) {
        if (va + len > k.geometry.vas()) {
            return ResultCode.rejected(Rejection.OUT_OF_RANGE);
        }
        cursor = firstSlot;
        int last = va + len - 1;
        int n;
        for (@VpnNo int at = k.mms.firstWithPage(mm, va, last);
                at != Ids.NO_VPN;
                at = at + n > last ? Ids.NO_VPN : k.mms.firstWithPage(mm, at + n, last)) {
            n = swapOutRun(mm, at, last - at + 1);
            if (n > 0) {
                continue;
            }
            n = 1;
            long pte = k.mms.pte(mm, at);
            if (PteCodec.isPresent(pte) && !k.frames.large(PteCodec.pfn(pte))) {
                swapOut(mm, at, PteCodec.pfn(pte));
            }
        }
        return ResultCode.OK;
    }

    private int swapOutRun(int mm, @VpnNo int va, int max) {
        @SlotNo int slot = canBatch() ? nextSlot() : Ids.NO_SLOT;
        int n = slot == Ids.NO_SLOT ? 0 : swapOutRuns.swapOutRun(mm, va, max, slot);
        cursor += n;
        return n;
    }

    private void swapOut(int mm, @VpnNo int va, @PfnNo int pfn) {
        @SlotNo int slot = nextSlot();
        if (slot != Ids.NO_SLOT && canBatch() && swapOutRuns.permitsReclaim(mm) && swapOutRuns.swapOut(mm, va, slot)) {
            return;
        }
        long isolated = k.frames.inSwapCache(pfn) ? steps.reclaim.isolate(pfn) : steps.reclaim.addToSwap(pfn, slot);
        if (isolated != ResultCode.OK) {
            return;
        }
        boolean unmapped = steps.reclaim.unmap(mm, va, /* dupFails= */ false, FailNth.NEVER) == ResultCode.OK
                && k.frames.mapcount(pfn) == 0;
        if (unmapped && k.frames.dirty(pfn)) {
            unmapped = steps.reclaim.writeback(pfn, FailNth.NEVER) == ResultCode.OK && !k.frames.isFree(pfn);
            if (unmapped && k.frames.writeback(pfn)) {
                steps.reclaim.endWriteback(pfn);
                unmapped = steps.reclaim.isolate(pfn) == ResultCode.OK;
            }
        }
        if (unmapped) {
            steps.reclaim.drop(pfn, /* busy= */ false);
        } else {
            steps.reclaim.putback(pfn);
        }
    }

    private @SlotNo int nextSlot() {
        while (cursor < k.geometry.slots() && !k.swap.isFree(Ids.slot(cursor))) {
            cursor++;
        }
        return cursor < k.geometry.slots() ? Ids.slot(cursor) : Ids.NO_SLOT;
    }

    private @PfnNo int nextFrame() {
        while (cursor < k.geometry.frames() && !k.frames.isFree(Ids.pfn(cursor))) {
            cursor++;
        }
        return cursor < k.geometry.frames() ? Ids.pfn(cursor) : Ids.NO_PFN;
    }

    /**
     * For each swap entry of the range: {@code swap-in.lookup}; {@code swap-in.read} into the next free frame from
     * {@code firstPage}, if the page is not in the swap cache; {@code swap-in.map}; and {@code free-swap} if the swap
     * count is 0.
     */
    public long swapIn(int mm, @VpnNo int va, int len, @PfnNo int firstPage) {
        if (va + len > k.geometry.vas()) {
            return ResultCode.rejected(Rejection.OUT_OF_RANGE);
        }
        cursor = firstPage;
        int last = va + len - 1;
        int n;
        for (@VpnNo int at = k.mms.firstSwapped(mm, va, last);
                at != Ids.NO_VPN;
                at = at + n > last ? Ids.NO_VPN : k.mms.firstSwapped(mm, at + n, last)) {
            n = swapInRun(mm, at, last - at + 1, /* fault= */ true);
            if (n > 0) {
                continue;
            }
            n = 1;
            @SlotNo int slot = k.swap.slot(k.mms.pte(mm, at));
            if (canBatch() && swapInRuns.faultCanRead(mm, at, slot) && nextFrame() != Ids.NO_PFN) {
                swapInRuns.swapIn(mm, at, slot, nextFrame(), /* fault= */ true);
                continue;
            }
            long answer = steps.swapIn.lookup(mm, at);
            if (answer == ResultCode.OK && k.calls.page(mm) == Ids.NO_PFN) {
                answer = steps.swapIn.read(mm, nextFrame(), /* bypass= */ false);
            }
            if (answer == ResultCode.OK) {
                answer = steps.swapIn.map(mm);
            }
            if (answer != ResultCode.OK) {
                return answer;
            }
            freeSwap(slot);
        }
        return ResultCode.OK;
    }

    private int swapInRun(int mm, @VpnNo int va, int max, boolean fault) {
        @PfnNo int frame = canBatch() ? nextFrame() : Ids.NO_PFN;
        int n = frame == Ids.NO_PFN ? 0 : swapInRuns.swapInRun(mm, va, max, frame, fault);
        if (n != 0) {
            cursor = swapInRuns.lastFrame();
        }
        return n;
    }

    private void freeSwap(@SlotNo int slot) {
        @PfnNo int cached = k.swap.cachedAt(slot);
        if (cached != Ids.NO_PFN && k.swap.count(slot) == 0) {
            steps.freeSwap.freeSwap(cached);
        }
    }

    /**
     * {@code swapoff}; for each address space, each swap entry of the swap device: {@code readahead} into the next free
     * frame from {@code firstPage}, if the page is not in the swap cache, {@code unuse}, and {@code free-swap} if the
     * swap count is 0; likewise for the shmem file, with {@code shmem.unuse}; then {@code free-swap} for the remaining
     * swap cache. Rejected steps are skipped. Returns the result of {@code swapoff.finish}. Walks the page tables once,
     * in time linear in the number of swap entries.
     */
    public long swapoff(int device, @PfnNo int firstPage) {
        long answer = steps.swapoff.swapoff(device);
        if (answer != ResultCode.OK) {
            return answer;
        }
        cursor = firstPage;
        for (int mm = 0; mm < k.geometry.mms(); mm++) {
            unuse(mm, device);
        }
        for (int off = 0; off < k.geometry.offsets(); off++) {
            @SlotNo int slot = k.cache.slot(off);
            if (slot != Ids.NO_SLOT && k.geometry.swapDeviceOf(slot) == device) {
                readIntoSwapCache(slot);
                steps.shmem.unuse(off);
            }
        }
        int first = k.geometry.firstSlot(device);
        for (int i = 0; i < k.geometry.slotsPerDevice() && k.swap.inUse(device); i++) {
            freeSwap(Ids.slot(first + i));
        }
        return steps.swapoff.finish(device);
    }

    private void unuse(int mm, int device) {
        @VpnNo int last = k.mms.lastVa();
        int n;
        for (@VpnNo int at = k.mms.firstSwapped(mm, 0, last);
                at != Ids.NO_VPN;
                at = at + n > last ? Ids.NO_VPN : k.mms.firstSwapped(mm, at + n, last)) {
            @SlotNo int slot = k.swap.slot(k.mms.pte(mm, at));
            boolean leaves = k.geometry.swapDeviceOf(slot) == device;
            n = leaves ? swapInRun(mm, at, last - at + 1, /* fault= */ false) : 1;
            if (n == 0) {
                n = 1;
                unuse(mm, at, slot);
            }
        }
    }

    private void unuse(int mm, @VpnNo int va, @SlotNo int slot) {
        @PfnNo int frame = nextFrame();
        boolean reads = !k.calls.writeLocked(mm) && k.guards.canReadSlot(slot) == null;
        boolean ordinary = reads && frame != Ids.NO_PFN && canBatch();
        if (ordinary) {
            swapInRuns.swapIn(mm, va, slot, frame, /* fault= */ false);
        } else {
            readIntoSwapCache(slot);
            steps.unuse.unuse(mm, va);
            freeSwap(slot);
        }
    }

    private void readIntoSwapCache(@SlotNo int slot) {
        @PfnNo int frame = k.swap.cachedAt(slot) == Ids.NO_PFN ? nextFrame() : Ids.NO_PFN;
        if (frame != Ids.NO_PFN) {
            steps.readahead.readahead(slot, frame);
        }
    }
}
