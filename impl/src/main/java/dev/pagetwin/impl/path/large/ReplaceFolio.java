package dev.pagetwin.impl.path.large;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;
import dev.pagetwin.spec.id.ZapReason;
import org.checkerframework.checker.nullness.qual.Nullable;

/** {@code MADV_DONTNEED} and the next large page fault, as one step. */
public class ReplaceFolio extends KernelPath {
    private final Large large;

    public ReplaceFolio(Core k, Large large) {
        super(k);
        this.large = large;
    }

    public long replaceFolio(int mm, @VpnNo int va, int order, @PfnNo int pfn) {
        Rejection rejection = guard(mm, va, order, pfn);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        k.zap.begin(mm, va, Ids.vpn(va + (1 << order) - 1), ZapReason.DONTNEED);
        for (int i = 0; i < 1 << order && k.calls.is(mm, CallKind.ZAPPING); i++) {
            k.zap.zap(mm);
        }
        return large.fault(mm, va, order, pfn);
    }

    /** The preconditions of a large fault, except that some PTE must be populated. Also forbids a PMD and mlock. */
    private @Nullable Rejection guard(int mm, @VpnNo int va, int order, @PfnNo int pfn) {
        Rejection rejection = k.guards.canBeginLargeFault(mm, va, order, Ids.NO_PFN);
        if (rejection != Rejection.POPULATED) {
            return rejection == null ? Rejection.NOT_PRESENT : rejection;
        }
        if (k.mms.isPmdMapped(mm, va)) {
            return Rejection.PMD_MAPPED;
        }
        byte vma = k.mms.vma(mm, va);
        return VmaFlags.locked(vma) ? Rejection.MLOCKED : k.guards.canAllocate(pfn, order, VmaFlags.mte(vma));
    }
}
