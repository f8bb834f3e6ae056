package dev.pagetwin.impl.path.access;

import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.HeapTags;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;

/** Tag stores to a whole page of heap objects. */
public class TagHeap extends KernelPath {
    public TagHeap(Core k) {
        super(k);
    }

    public long tagHeap(int mm, @VpnNo int va, int objects, int tag) {
        Rejection rejection = k.guards.canAccessTags(mm, va, /* write= */ true);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        byte[] tags = HeapTags.of(k.geometry.granules(), objects, tag);
        @PfnNo int pfn = PteCodec.pfn(k.mms.pte(mm, va));
        for (int granule = 0; granule < tags.length; granule++) {
            k.frames.setTag(pfn, granule, tags[granule]);
        }
        k.mms.markDirty(mm, va);
        return ResultCode.OK;
    }
}
