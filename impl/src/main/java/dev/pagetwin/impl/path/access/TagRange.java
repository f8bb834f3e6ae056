package dev.pagetwin.impl.path.access;

import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.TagSpan;
import dev.pagetwin.spec.id.VpnNo;

/** Tag stores to consecutive granules, as issued by a heap allocator. */
public class TagRange extends KernelPath {
    public TagRange(Core k) {
        super(k);
    }

    public long tagRange(int mm, @VpnNo int va, TagSpan granules, int tag) {
        Rejection rejection = k.guards.canAccessTags(mm, va, /* write= */ true);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @PfnNo int pfn = PteCodec.pfn(k.mms.pte(mm, va));
        int granuleCount = k.geometry.granules();
        for (int granule = granules.first(granuleCount); granule < granules.end(granuleCount); granule++) {
            k.frames.setTag(pfn, granule, tag);
        }
        k.mms.markDirty(mm, va);
        return ResultCode.OK;
    }
}
