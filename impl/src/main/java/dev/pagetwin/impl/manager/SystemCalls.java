package dev.pagetwin.impl.manager;

import static dev.pagetwin.impl.manager.Steps.must;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.Threshold;
import dev.pagetwin.impl.Thresholds;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.VpnNo;
import dev.pagetwin.spec.memory.Memory.Refused;

/**
 * Takes the steps of a system call whose arguments are valid. One bulk step does a whole call, except where a design's
 * hooks must see Linux's batches of PTEs, or a fork must copy a pinned page.
 */
final class SystemCalls {
    private final Parts parts;
    private final KernelView view;
    private final Steps steps;
    private final PageFaults faults;
    private final SharedPages shared;

    SystemCalls(Parts parts, PageFaults faults, SharedPages shared) {
        this.parts = parts;
        this.faults = faults;
        this.shared = shared;
        view = parts.view;
        steps = parts.steps;
    }

    /** The first unmapped page from {@code page} to before {@code end}, or else {@code end}. */
    int firstHole(int mm, int page, int end) {
        int va = page;
        while (va < end && view.hasVma(mm, Ids.vpn(va))) {
            va += view.vmaRunLength(mm, Ids.vpn(va), end - va);
        }
        return va;
    }

    /** The range may be empty, or have holes. */
    void munmap(int mm, int page, int pages) {
        int end = page + pages;
        shared.unmapBy(mm, page, pages, () -> {
            int va = view.firstMapped(mm, page, end);
            while (va < end) {
                int hole = firstHole(mm, va, end);
                must(
                        parts.hasPteHooks
                                ? steps.beginMunmap(mm, Ids.vpn(va), hole - va)
                                : steps.munmap(mm, Ids.vpn(va), hole - va));
                finishZapping(mm);
                va = view.firstMapped(mm, hole, end);
            }
        });
    }

    void dontNeed(int mm, int page, int pages) {
        int last = page + pages - 1;
        // Each zap step searches from the start of its call's range, so a long range takes several calls.
        Thresholds thresholds = view.geometry().thresholds();
        int pagesOfCall = thresholds.of(Threshold.DONTNEED_PAGES);
        thresholds.reach(Threshold.DONTNEED_PAGES, /* isAbove= */ pages > pagesOfCall);
        @VpnNo int va = view.firstPopulated(mm, page, last);
        while (va != Ids.NO_VPN) {
            // A call ends between two folios, so that their blocks need not unfold.
            int unit = Math.max(pagesOfCall, 1 << parts.config.folioOrder());
            int end = Math.min(last + 1, (va / unit + 1) * unit);
            must(steps.dontNeed(mm, va, end - va));
            finishZapping(mm);
            va = view.firstPopulated(mm, end, last);
        }
    }

    void exit(int mm) {
        shared.unmapBy(mm, 0, parts.config.pages(), () -> {
            must(parts.hasPteHooks ? steps.beginExit(mm) : steps.exit(mm));
            finishZapping(mm);
        });
    }

    private void finishZapping(int mm) {
        while (view.calls().is(mm, CallKind.ZAPPING)) {
            if (!parts.hasPteHooks || steps.zapBatch(mm) != ResultCode.OK) {
                must(steps.zap(mm));
            }
        }
    }

    void mprotect(int mm, @VpnNo int va, int pages, Prot prot, boolean tagged) {
        must(
                parts.hasPteHooks
                        ? steps.beginMprotect(mm, va, pages, prot, tagged)
                        : steps.mprotect(mm, va, pages, prot, tagged));
        while (view.calls().is(mm, CallKind.PROTECTING)) {
            if (steps.protectBatch(mm) != ResultCode.OK && steps.protectPte(mm) != ResultCode.OK) {
                must(steps.clearTags(mm));
                must(steps.protectPte(mm));
            }
        }
    }

    /** @param to {@code page} to resize in place */
    void mremap(int mm, int page, int pages, int to, int newPages) {
        if (view.vmaOffset(mm, Ids.vpn(page)) >= 0) {
            mremapShared(mm, page, pages, to, newPages);
        } else if (to == page) {
            remap(mm, page, pages, Ids.NO_VPN, newPages);
        } else {
            shared.unmapBy(mm, to, newPages, () -> remap(mm, page, pages, Ids.vpn(to), newPages));
        }
    }

    private void mremapShared(int mm, int page, int pages, int to, int newPages) {
        munmap(mm, page + newPages, pages - newPages);
        if (to == page) {
            return;
        }
        munmap(mm, to, newPages);
        int done = 0;
        while (done < newPages) {
            int pagesOfVma = shared.pagesOfVma(mm, page + done, newPages - done);
            remap(mm, page + done, pagesOfVma, Ids.vpn(to + done), pagesOfVma);
            done += pagesOfVma;
        }
    }

    private void remap(int mm, int page, int pages, @VpnNo int to, int newPages) {
        must(
                parts.hasPteHooks
                        ? steps.beginMremap(mm, Ids.vpn(page), pages, newPages, to)
                        : steps.mremap(mm, Ids.vpn(page), pages, newPages, to));
        finishZapping(mm);
        while (view.calls().is(mm, CallKind.MOVING)) {
            if (view.calls().mremapNext(mm) == Ids.NO_VPN) {
                must(steps.clearForMove(mm));
            } else if (steps.moveBatch(mm) != ResultCode.OK) {
                must(steps.movePte(mm));
            }
        }
    }

    void fork(int mm, int child) {
        boolean hasPins = view.firstPinned(mm, /* from= */ 0) != Ids.NO_VPN;
        must(parts.hasPteHooks || hasPins ? steps.beginFork(mm, child) : steps.fork(mm, child));
        try {
            while (view.calls().is(mm, CallKind.FORKING)) {
                if (steps.forkBatch(mm) != ResultCode.OK && steps.forkPte(mm) != ResultCode.OK) {
                    faults.copyForChild(mm, view.calls().va(mm));
                }
            }
        } catch (Refused noMemory) {
            steps.forkCopy(mm, /* frame= */ Ids.NO_PFN);
            finishZapping(child);
            throw noMemory;
        }
        shared.forked(child);
    }
}
