package dev.pagetwin.impl.arch.tagstorage;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Tuning.Claim;
import dev.pagetwin.impl.page.Frames;
import dev.pagetwin.spec.id.PfnNo;

/**
 * The tag storage reuse patch series, RFC v2 (2023). It reserves one block per tag page, validates only the first, and
 * releases storage only for pages with {@code PG_mte_tagged}. The error path uses the same arithmetic, so it releases
 * exactly what was reserved.
 */
public class TagStorageV2 extends TagStorage {
    public TagStorageV2(Geometry geometry, Claim policy, Frames frames) {
        super(geometry, policy, frames, RfcBlockRange.V2::new);
    }

    @Override
    protected boolean mustReleaseStorage(@PfnNo int head, int pages) {
        return frames.tagged(head);
    }
}
