package dev.pagetwin.impl.arch.tagstorage;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Tuning.Claim;
import dev.pagetwin.impl.page.Frames;
import dev.pagetwin.spec.id.PfnNo;

/**
 * The tag storage reuse patch series, RFC v3 (2024). Its block loop ends early because the bound is not multiplied by
 * the block size. It restores saved tags before marking the storage reserved, and saves tags with a sleeping allocation
 * in atomic context.
 */
public class TagStorageV3 extends TagStorage {
    public TagStorageV3(Geometry geometry, Claim policy, Frames frames) {
        super(geometry, policy, frames, RfcBlockRange.V3::new);
    }

    @Override
    protected void setReserved(@PfnNo int head, int pages) {
        for (int i = 0; i < pages; i++) {
            restoreParkedTags(Ids.pfn(head + i));
        }
        super.setReserved(head, pages);
    }

    @Override
    public void parkTags(@PfnNo int pfn, byte[] packed) {
        mightSleep();
        super.parkTags(pfn, packed);
    }
}
