package dev.pagetwin.impl.arch.mte;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import java.util.Arrays;
import java.util.BitSet;

/**
 * Eager tag restore, suggested in review of the first MTE swap patch series to save memory. Reading a page into the
 * swap cache restores its tags and frees the saved copy. A clean page is dropped without writeback, so
 * {@link #swapCacheDropped} saves the tags again. That allocation is assumed to succeed; a real kernel would have to
 * keep the page on failure.
 */
public class MteCached extends MteSwapTags {
    /** Slots whose saved tags were restored and freed. */
    private final BitSet taken = new BitSet();

    @Override
    public void swapCacheRead(@SlotNo int slot, @PfnNo int pfn) {
        byte[] tags = savedTags(slot);
        if (tags != null) {
            restore(slot, pfn, tags);
            erase(slot);
            taken.set(slot);
        }
    }

    @Override
    public void swapCacheDropped(@PfnNo int pfn, @SlotNo int slot) {
        for (int i = 0; i < env().folioPages(pfn); i++) {
            if (taken.get(slot + i)) {
                save(Ids.pfn(pfn + i), Ids.slot(slot + i));
            }
        }
    }

    @Override
    protected boolean store(@SlotNo int slot, byte[] tags) {
        taken.clear(slot);
        return super.store(slot, tags);
    }

    @Override
    public void swapInvalidatePage(@SlotNo int slot) {
        taken.clear(slot);
        super.swapInvalidatePage(slot);
    }

    @Override
    public void swapInvalidateArea(int type) {
        int first = env().geometry().firstSlot(type);
        taken.clear(first, first + env().geometry().slotsPerDevice());
        super.swapInvalidateArea(type);
    }

    // ---- snapshots

    /** Serialises the saved tags, then one bit per slot. */
    @Override
    public long[] save() {
        long[] savedTags = super.save();
        long[] bits = taken.toLongArray();
        long[] saved = Arrays.copyOf(savedTags, savedTags.length + wordsOfBits());
        System.arraycopy(bits, 0, saved, savedTags.length, bits.length);
        return saved;
    }

    @Override
    public void load(long[] saved) {
        int savedTags = saved.length - wordsOfBits();
        super.load(Arrays.copyOf(saved, savedTags));
        taken.clear();
        taken.or(BitSet.valueOf(Arrays.copyOfRange(saved, savedTags, saved.length)));
    }

    private int wordsOfBits() {
        return (env().geometry().slots() + Long.SIZE - 1) / Long.SIZE;
    }
}
