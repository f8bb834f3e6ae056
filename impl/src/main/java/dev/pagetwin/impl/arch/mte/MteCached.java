package dev.pagetwin.impl.arch.mte;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import java.util.Arrays;
import java.util.BitSet;

/**
 * A variant of {@link MteSwapTags} that frees the saved tags of a swapped page early, to save memory. A reviewer of the
 * first MTE swap patch series suggested it. As soon as a page is read into the swap cache, its tags are restored and
 * the saved copy is freed.
 *
 * <p>The page then has the only copy of its tags. If the page stays clean, reclaim drops it without writeback, which is
 * where tags are normally saved. So {@link #swapCacheDropped} saves them again. The model assumes that this allocation
 * succeeds; a real kernel would have to keep the page on failure.
 */
public class MteCached extends MteSwapTags {
    private final BitSet tagsOnlyInPage = new BitSet();

    @Override
    public void swapCacheRead(@SlotNo int slot, @PfnNo int pfn) {
        byte[] tags = savedTags(slot);
        if (tags != null) {
            restoreTags(slot, pfn, tags);
            freeTags(slot);
            tagsOnlyInPage.set(slot);
        }
    }

    @Override
    public void swapCacheDropped(@PfnNo int pfn, @SlotNo int slot) {
        for (int i = 0; i < env().folioPages(pfn); i++) {
            if (tagsOnlyInPage.get(slot + i)) {
                saveTags(Ids.pfn(pfn + i), Ids.slot(slot + i));
            }
        }
    }

    @Override
    protected boolean putTags(@SlotNo int slot, byte[] tags) {
        tagsOnlyInPage.clear(slot);
        return super.putTags(slot, tags);
    }

    @Override
    public void swapInvalidatePage(@SlotNo int slot) {
        tagsOnlyInPage.clear(slot);
        super.swapInvalidatePage(slot);
    }

    @Override
    public void swapInvalidateArea(int type) {
        int first = env().geometry().firstSlot(type);
        tagsOnlyInPage.clear(first, first + env().geometry().slotsPerDevice());
        super.swapInvalidateArea(type);
    }

    // ---- snapshots

    /** Serialises the saved tags, followed by the bits of {@link #tagsOnlyInPage}. */
    @Override
    public long[] save() {
        long[] savedTags = super.save();
        long[] bits = tagsOnlyInPage.toLongArray();
        long[] saved = Arrays.copyOf(savedTags, savedTags.length + bitmapLongs());
        System.arraycopy(bits, 0, saved, savedTags.length, bits.length);
        return saved;
    }

    @Override
    public void load(long[] saved) {
        int bitmapStart = saved.length - bitmapLongs();
        super.load(Arrays.copyOf(saved, bitmapStart));
        tagsOnlyInPage.clear();
        tagsOnlyInPage.or(BitSet.valueOf(Arrays.copyOfRange(saved, bitmapStart, saved.length)));
    }

    private int bitmapLongs() {
        return (env().geometry().slots() + Long.SIZE - 1) / Long.SIZE;
    }
}
