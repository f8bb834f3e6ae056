package dev.pagetwin.impl.page;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.SparseIntArray;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import java.util.Arrays;

/**
 * The page cache of the model's one shmem file. Maps each offset in the file, counted in pages, to a page or a swap
 * entry ({@code i_pages}). Also maps each page back to its offset ({@code folio->index}). Both maps are empty if the
 * machine has no file.
 */
public final class PageCache {
    private static final int HOLE = -1;
    private static final int NO_OFFSET = -1;

    /**
     * For each offset: {@link #HOLE}, a page or a swap entry. The lowest bit tells the last two apart: a page is stored
     * as {@code pfn << 1}, and a swap entry as {@code slot << 1 | 1}.
     */
    private final int[] entries;

    /** For each frame: its offset, or {@link #NO_OFFSET}. Has length 0 if there is no file. */
    private final SparseIntArray index;

    /** For each slot: the offset that has its swap entry, or {@link #NO_OFFSET}. */
    private final SparseIntArray offsetOfSlot;

    public PageCache(Geometry geometry) {
        entries = new int[geometry.offsets()];
        index = new SparseIntArray(entries.length == 0 ? 0 : geometry.frames(), NO_OFFSET, geometry.thresholds());
        offsetOfSlot = new SparseIntArray(geometry.slots(), NO_OFFSET, geometry.thresholds());
        Arrays.fill(entries, HOLE);
    }

    public boolean hole(int offset) {
        return entries[offset] == HOLE;
    }

    private boolean isSwapEntry(int offset) {
        return !hole(offset) && (entries[offset] & 1) != 0;
    }

    public @PfnNo int page(int offset) {
        return hole(offset) || isSwapEntry(offset) ? Ids.NO_PFN : Ids.pfn(entries[offset] >> 1);
    }

    public @SlotNo int slot(int offset) {
        return isSwapEntry(offset) ? Ids.slot(entries[offset] >> 1) : Ids.NO_SLOT;
    }

    public boolean holdsSlot(@SlotNo int slot) {
        return offsetOfSlot(slot) != NO_OFFSET;
    }

    /** Returns -1 if the file has no swap entry for the slot. */
    public int offsetOfSlot(@SlotNo int slot) {
        return offsetOfSlot.get(slot);
    }

    /** Returns -1 if the page is not in the file. */
    public int offset(@PfnNo int pfn) {
        return index.length() == 0 ? NO_OFFSET : index.get(pfn);
    }

    public boolean holds(@PfnNo int pfn) {
        return offset(pfn) != NO_OFFSET;
    }

    public void insert(int offset, @PfnNo int pfn) {
        setEntry(offset, pfn << 1);
        index.set(pfn, offset);
    }

    /** Replaces the page with a swap entry, if it is in the page cache. */
    public void replaceBySlot(@PfnNo int pfn, @SlotNo int slot) {
        if (holds(pfn)) {
            setEntry(index.get(pfn), slot << 1 | 1);
            index.set(pfn, NO_OFFSET);
        }
    }

    public void replace(@PfnNo int pfn, @PfnNo int replacement) {
        int offset = index.get(pfn);
        index.set(pfn, NO_OFFSET);
        insert(offset, replacement);
    }

    public void delete(int offset) {
        @PfnNo int pfn = page(offset);
        if (pfn != Ids.NO_PFN) {
            index.set(pfn, NO_OFFSET);
        }
        setEntry(offset, HOLE);
    }

    private void setEntry(int offset, int entry) {
        if (isSwapEntry(offset)) {
            offsetOfSlot.set(slot(offset), NO_OFFSET);
        }
        entries[offset] = entry;
        if (isSwapEntry(offset)) {
            offsetOfSlot.set(slot(offset), offset);
        }
    }

    // ---- representation invariant

    public String malformed(Geometry geometry) {
        for (int i = 0; i < entries.length; i++) {
            int number = entries[i] >> 1;
            int limit = isSwapEntry(i) ? geometry.slots() : geometry.frames();
            boolean isOutOfRange = entries[i] < HOLE || (!hole(i) && number >= limit);
            if (isOutOfRange) {
                return "offset " + i + ": PFN or slot out of range";
            }
            if (page(i) != Ids.NO_PFN && index.get(page(i)) != i) {
                return "offset " + i + ": has pfn " + page(i) + ", which does not point back";
            }
        }
        for (int pfn = 0; pfn < index.length(); pfn++) {
            int offset = index.get(pfn);
            if (offset != NO_OFFSET && (offset < 0 || offset >= entries.length || page(offset) != pfn)) {
                return "pfn " + pfn + ": is not at its offset, " + offset;
            }
        }
        return "";
    }

    // ---- snapshots

    public void save(Snapshot.Writer out) {
        out.put(entries);
        index.save(out);
    }

    public void load(Snapshot.Reader in) {
        in.get(entries);
        index.load(in);
        offsetOfSlot.clear(0, offsetOfSlot.length());
        for (int offset = 0; offset < entries.length; offset++) {
            setEntry(offset, entries[offset]);
        }
    }
}
