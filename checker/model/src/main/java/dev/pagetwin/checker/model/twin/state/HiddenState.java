package dev.pagetwin.checker.model.twin.state;

import java.util.Arrays;

/**
 * A copy of the implementation's state that the comparison with the specification leaves out: the stale tags of frames,
 * dirty cache lines, and the raw content of swap slots. A slot's content is its data on the swap device, and the tags
 * that were saved at swap-out.
 *
 * <p>The values are indexed by frame and by slot. That lets an exhaustive search recognise two states that differ only
 * in how their frames or slots are numbered. {@link Abstraction#hiddenState} refills the same object at each call.
 */
public final class HiddenState {
    /** The number of tags in a page: one for each granule. */
    private final int granules;

    /** The tags of all frames, one frame after the other. */
    private final byte[] tags;

    /** The saved tags of all slots, one slot after the other. */
    private final byte[] savedTags;

    private final boolean[] slotHasSavedTags;

    /** For each slot, the data on the swap device. */
    private final int[] data;

    /** For each frame, the value of {@link #dirtyLines(int)}. */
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

    /**
     * Two flags for dirty cache lines. Bit 1 says that the frame's tags are dirty in the cache. Bit 0 says that the
     * frame begins a block of tag storage, and that ordinary data in that block is dirty. Both are 0 without dynamic
     * tag storage.
     */
    public int dirtyLines(int frame) {
        return dirtyLines[frame];
    }

    /** Whether the swap slot has saved tags. */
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

    /** The number of swap slots with saved tags. */
    public int savedTagsCount() {
        int n = 0;
        for (boolean hasTags : slotHasSavedTags) {
            n += hasTags ? 1 : 0;
        }
        return n;
    }
}
