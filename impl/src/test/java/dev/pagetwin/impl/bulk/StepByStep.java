package dev.pagetwin.impl.bulk;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.FailNth;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotState;
import java.util.function.LongSupplier;

/** The definition of each call of {@link Bulk}, as a sequence of single steps. */
final class StepByStep {
    private final Kernel k;
    private final KernelView view;
    private final Geometry g;

    StepByStep(Kernel k) {
        this.k = k;
        view = k.view();
        g = view.geometry();
    }

    private long runToCompletion(int mm, CallKind kind, long firstResult, LongSupplier step) {
        long answer = firstResult;
        while (answer == ResultCode.OK && view.calls().kind(mm) == kind) {
            answer = step.getAsLong();
        }
        return answer;
    }

    long fork(int mm, int child) {
        return runToCompletion(
                mm, CallKind.FORKING, k.fork.fork(mm, child), () -> k.fork.copyPte(mm, /* dupFails= */ false));
    }

    long exit(int mm) {
        return runToCompletion(mm, CallKind.ZAPPING, k.exit.exit(mm), () -> k.zap.zap(mm));
    }

    long munmap(int mm, int va, int len) {
        return runToCompletion(mm, CallKind.ZAPPING, k.munmap.munmap(mm, va, len), () -> k.zap.zap(mm));
    }

    long mprotect(int mm, int va, int len, Prot prot, boolean mte) {
        return runToCompletion(mm, CallKind.PROTECTING, k.mprotect.mprotect(mm, va, len, prot, mte), () -> {
            long answer = k.mprotect.changePte(mm);
            boolean clear = ResultCode.isRejected(answer) && ResultCode.rejection(answer) == Rejection.TAGS_NOT_CLEARED;
            return clear ? k.mprotect.clearTags(mm) : answer;
        });
    }

    long mremap(int mm, int va, int len, int size, int to) {
        long firstResult = k.mremap.mremap(mm, va, len, size, to);
        long moved = runToCompletion(
                mm,
                CallKind.MOVING,
                firstResult,
                () -> view.calls().mremapNext(mm) == Ids.NO_VPN
                        ? k.mremap.clear(mm)
                        : k.mremap.movePte(mm, /* tableFails= */ false));
        return runToCompletion(mm, CallKind.ZAPPING, moved, () -> k.zap.zap(mm));
    }

    long populate(int mm, int va, int len, int page, int value) {
        for (int i = 0; i < len; i++) {
            long answer = k.fault.fault(mm, va + i, /* write= */ true, page + i);
            if (answer == ResultCode.OK) {
                answer = k.store.store(mm, va + i, value);
            }
            if (answer != ResultCode.OK) {
                return answer;
            }
        }
        return ResultCode.OK;
    }

    long setTags(int mm, int va, int len, TagPattern pattern) {
        for (int i = 0; i < len; i++) {
            for (int granule = 0; granule < g.granules(); granule++) {
                long answer = k.stg.stg(mm, va + i, granule, pattern.tag(i, granule));
                if (answer != ResultCode.OK) {
                    return answer;
                }
            }
        }
        return ResultCode.OK;
    }

    long swapOut(int mm, int va, int len, int firstSlot) {
        int slot = firstSlot;
        for (int at = va; at < va + len; at++) {
            if (!PteCodec.isPresent(view.pte(mm, at)) || view.order(PteCodec.pfn(view.pte(mm, at))) > 0) {
                continue;
            }
            int pfn = PteCodec.pfn(view.pte(mm, at));
            boolean cached = view.folioSlot(pfn) != Ids.NO_SLOT;
            while (!cached && slot < g.slots() && view.slotState(slot) != SlotState.FREE) {
                slot++;
            }
            long got =
                    cached ? k.reclaim.isolate(pfn) : k.reclaim.addToSwap(pfn, slot < g.slots() ? slot : Kernel.NONE);
            if (got == ResultCode.OK && !reclaimed(mm, at, pfn)) {
                k.reclaim.putback(pfn);
            }
        }
        return ResultCode.OK;
    }

    private boolean reclaimed(int mm, int va, int pfn) {
        if (k.reclaim.unmap(mm, va, /* dupFails= */ false, FailNth.NEVER) != ResultCode.OK || view.mapcount(pfn) > 0) {
            return false;
        }
        if (view.dirty(pfn)) {
            if (k.reclaim.writeback(pfn, FailNth.NEVER) != ResultCode.OK || view.isFree(pfn)) {
                return false;
            }
            if (view.writeback(pfn)) {
                k.reclaim.endWriteback(pfn);
                if (k.reclaim.isolate(pfn) != ResultCode.OK) {
                    return false;
                }
            }
        }
        k.reclaim.drop(pfn, /* busy= */ false);
        return true;
    }

    private int freeFrame(int from) {
        int at = from;
        while (at < g.frames() && !view.isFree(at)) {
            at++;
        }
        return at < g.frames() ? at : Kernel.NONE;
    }

    long swapIn(int mm, int va, int len, int page) {
        for (int at = va; at < va + len; at++) {
            if (!view.pteSwap(mm, at)) {
                continue;
            }
            int slot = view.pteSlot(mm, at);
            long answer = k.swapIn.lookup(mm, at);
            if (answer == ResultCode.OK && view.calls().page(mm) == Kernel.NONE) {
                answer = k.swapIn.read(mm, freeFrame(page), /* bypass= */ false);
            }
            if (answer == ResultCode.OK) {
                answer = k.swapIn.map(mm);
            }
            if (answer != ResultCode.OK) {
                return answer;
            }
            freeSwap(slot);
        }
        return ResultCode.OK;
    }

    private void freeSwap(int slot) {
        if (view.cachedAt(slot) != Ids.NO_PFN && view.swapCount(slot) == 0) {
            k.freeSwap.freeSwap(view.cachedAt(slot));
        }
    }

    private void readIntoSwapCache(int slot, int page) {
        if (view.cachedAt(slot) == Ids.NO_PFN && freeFrame(page) != Kernel.NONE) {
            k.readahead.readahead(slot, freeFrame(page));
        }
    }

    long swapoff(int device, int page) {
        long answer = k.swapoff.swapoff(device);
        if (answer != ResultCode.OK) {
            return answer;
        }
        for (int mm = 0; mm < g.mms(); mm++) {
            for (int va = 0; va < g.vas(); va++) {
                if (view.pteSwap(mm, va) && g.swapDeviceOf(view.pteSlot(mm, va)) == device) {
                    int slot = view.pteSlot(mm, va);
                    readIntoSwapCache(slot, page);
                    k.unuse.unuse(mm, va);
                    freeSwap(slot);
                }
            }
        }
        for (int off = 0; off < g.offsets(); off++) {
            int slot = view.fileSlot(off);
            if (slot != Ids.NO_SLOT && g.swapDeviceOf(slot) == device) {
                readIntoSwapCache(slot, page);
                k.shmem.unuse(off);
                freeSwap(slot);
            }
        }
        for (int i = 0; i < g.slotsPerDevice(); i++) {
            freeSwap(g.firstSlot(device) + i);
        }
        return k.swapoff.finish(device);
    }
}
