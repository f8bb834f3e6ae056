package dev.pagetwin.impl.bulk;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import java.util.function.LongSupplier;

/** The definition of each call of {@link Bulk} that has a fast path, as a sequence of single steps. */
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
}
