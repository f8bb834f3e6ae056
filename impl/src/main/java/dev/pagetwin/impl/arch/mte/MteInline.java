package dev.pagetwin.impl.arch.mte;

import dev.pagetwin.impl.page.NibbleTags;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import java.util.stream.IntStream;

/**
 * Compresses uniformly tagged pages only, as considered in the review of the first MTE swap series. Such a page's tag
 * would fit in the index entry itself, like an XArray value. The model uses the usual store, but counts no allocation.
 */
public class MteInline extends MteSwapTags {
    @Override
    protected boolean saveTags(@PfnNo int pfn, @SlotNo int slot) {
        byte[] tags = new byte[env().geometry().tagBytes()];
        env().readTags(pfn, tags);
        return isUniform(tags) ? putTags(slot, tags) : super.saveTags(pfn, slot);
    }

    private boolean isUniform(byte[] tags) {
        return IntStream.range(1, env().geometry().granules())
                .allMatch(granule -> NibbleTags.get(tags, 0, granule) == NibbleTags.get(tags, 0, 0));
    }
}
