package dev.pagetwin.checker.model.twin.state;

import java.util.Arrays;

/**
 * The state that the comparison leaves out: stale tags, dirty cache lines, and the raw content of swap slots. It is
 * indexed by frame and slot, so that a search can renumber it. {@link Abstraction#hiddenState} refills one object.
 */
public final class HiddenState {
    private final int granules;

    /** The tags of all frames, one frame after the other. */
    private final byte[] tags;

    /** The saved tags of all slots, one slot after the other. */
    private final byte[] savedTags;

    private final boolean[] slotHasSavedTags;

    private final int[] data;

    private final int[] dirtyLines;

    HiddenState(int frames, int slots, int granules) {
        this.granules = granules;
        this.tags = new byte[frames * granules];
        this.savedTags = new byte[slots * granules];
        this.slotHasSavedTags = new boolean[slots];
        this.data = new int[slots];
        this.dirtyLines = new int[frames];
    }

    public void setDirtyLines(DirtyLines lines) {
        Arrays.setAll(dirtyLines, lines::flags);
    }

    void setTag(int frame, int granule, int tag) {
        tags[frame * granules + granule] = (byte) tag;
    }

    void setSlot(int slot, boolean hasTags, byte[] slotTags, int deviceData) {
        slotHasSavedTags[slot] = hasTags;
        data[slot] = deviceData;
        System.arraycopy(slotTags, 0, savedTags, slot * granules, granules);
    }

    /** The raw tag of a granule, even if the page lacks PG_mte_tagged. */
    public int tag(int frame, int granule) {
        return tags[frame * granules + granule];
    }

    /** Bit 1: the frame's tags are dirty in the cache. Bit 0: it begins a block whose data is dirty. */
    public int dirtyLines(int frame) {
        return dirtyLines[frame];
    }

    public boolean hasSavedTags(int slot) {
        return slotHasSavedTags[slot];
    }

    /** A granule's saved tag; valid only if {@link #hasSavedTags}. */
    public int savedTag(int slot, int granule) {
        return savedTags[slot * granules + granule];
    }

    /** The data on the swap device at this slot, even if stale. */
    public int data(int slot) {
        return data[slot];
    }

    public int savedTagsCount() {
        int n = 0;
        for (boolean hasTags : slotHasSavedTags) {
            n += hasTags ? 1 : 0;
        }
        return n;
    }
}
