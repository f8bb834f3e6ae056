package dev.pagetwin.impl;

/**
 * The write set since the last {@link #clear}, for incremental state comparison. Every write to a frame, an address
 * space or the shmem file is logged, even if it changes nothing. Swap slots, saved tags and dynamic tag storage are not
 * tracked.
 */
public final class WriteSet {
    private static final int MAX = 256;

    private final int[] frames = new int[MAX];
    private final int[] mms = new int[MAX];
    private int frameCount;
    private int mmCount;
    private boolean file;

    /** Logs a write to a frame. */
    public void frame(int pfn) {
        if (frameCount == 0 || frames[Math.min(frameCount, MAX) - 1] != pfn) {
            frames[Math.min(frameCount, MAX - 1)] = pfn;
            frameCount++;
        }
    }

    /** Logs a write to an address space or its call in progress. */
    public void mm(int mm) {
        if (mmCount == 0 || mms[Math.min(mmCount, MAX) - 1] != mm) {
            mms[Math.min(mmCount, MAX - 1)] = mm;
            mmCount++;
        }
    }

    /** Logs a write to the shmem file. */
    public void file() {
        file = true;
    }

    /** Empties the write set. */
    public void clear() {
        frameCount = 0;
        mmCount = 0;
        file = false;
    }

    /** Whether the log overflowed and is incomplete. */
    public boolean overflowed() {
        return frameCount > MAX || mmCount > MAX;
    }

    /** Whether the shmem file was written. */
    public boolean hasFile() {
        return file;
    }

    /** The number of logged frames, including duplicates. */
    public int frames() {
        return frameCount;
    }

    /** The i-th logged frame. Invalid if {@link #overflowed}. */
    public int frameAt(int i) {
        return frames[i];
    }

    /** The number of logged address spaces, including duplicates. */
    public int mms() {
        return mmCount;
    }

    /** The i-th logged address space. Invalid if {@link #overflowed}. */
    public int mmAt(int i) {
        return mms[i];
    }
}
