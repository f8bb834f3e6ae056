package dev.pagetwin.impl.arch.mte;

import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;

/**
 * Writes a page's tags to the swap device with its data, as considered in the review of the first MTE swap series. The
 * store stands for space on the device, so a save allocates nothing and cannot fail.
 */
public class MteWithData extends MteSwapTags {
    @Override
    protected boolean saveTags(@PfnNo int pfn, @SlotNo int slot) {
        byte[] tags = new byte[env().geometry().tagBytes()];
        env().readTags(pfn, tags);
        return putTags(slot, tags);
    }
}
