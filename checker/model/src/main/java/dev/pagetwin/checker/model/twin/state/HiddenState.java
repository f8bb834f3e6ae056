package dev.pagetwin.checker.model.twin.state;

import java.util.Arrays;

/**
 * Implementation state that the specification does not model: raw tag memory, dirty cache lines, saved tags and swap
 * device content. Indexed by frame and swap slot so that symmetry reduction can permute them. Each read overwrites the
 * arrays.
 */
public final class HiddenState {
    private final int granules;
    private final byte[] tags;
    private final byte[] savedTags;

    private final boolean[] slotHasSavedTags;

    /** For each slot, the data on the swap device. */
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

    /** Two bits for the frame's dirty cache lines of dynamic tag storage. */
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
