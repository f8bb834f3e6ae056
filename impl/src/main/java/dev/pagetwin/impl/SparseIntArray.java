package dev.pagetwin.impl;

import java.util.Collections;

/** An int array whose elements mostly have a default value. A chunk of it takes memory once it is written. */
public final class SparseIntArray {
    private final Thresholds thresholds;
    private final int defaultValue;
    private final int length;
    private final int shift;

    /** Stands for each chunk that was never written. */
    private final int[] unwritten;

    /** Each element is XORed with the default, so that a new chunk needs no filling. */
    private final int[][] chunks;

    private final int[] nonDefaultsOfChunk;
    private final Bitmap usedChunks;
    private int nonDefaults;

    public SparseIntArray(int length, int defaultValue, Thresholds thresholds) {
        this.thresholds = thresholds;
        this.defaultValue = defaultValue;
        this.length = length;
        shift = thresholds.log2Of(Threshold.ARRAY_CHUNK);
        unwritten = new int[Math.min(length, 1 << shift)];
        int chunkCount = Math.ceilDiv(length, 1 << shift);
        chunks = Collections.nCopies(chunkCount, unwritten).toArray(new int[0][]);
        nonDefaultsOfChunk = new int[chunkCount];
        usedChunks = new Bitmap(chunkCount, thresholds);
    }

    public int length() {
        return length;
    }

    public boolean isAllDefault() {
        return nonDefaults == 0;
    }

    public int get(int i) {
        return nonDefaults == 0 ? defaultValue : chunks[i >> shift][inChunk(i)] ^ defaultValue;
    }

    public void set(int i, int value) {
        int old = get(i);
        if (value == old) {
            return;
        }
        int chunk = i >> shift;
        if (chunks[chunk] == unwritten) {
            chunks[chunk] = new int[unwritten.length];
        }
        chunks[chunk][inChunk(i)] = value ^ defaultValue;
        int added = (old == defaultValue ? 1 : 0) - (value == defaultValue ? 1 : 0);
        nonDefaults += added;
        nonDefaultsOfChunk[chunk] += added;
        if (nonDefaultsOfChunk[chunk] == 0) {
            usedChunks.remove(chunk);
        } else {
            usedChunks.add(chunk);
        }
    }

    private int inChunk(int i) {
        return i & (1 << shift) - 1;
    }

    /** The first index from {@code from} to before {@code end} without the default value, or else {@code end}. */
    public int nextNonDefault(int from, int end) {
        int i = nonDefaults == 0 ? end : from;
        while (i < end) {
            if (thresholds.reach(Threshold.ARRAY_CHUNK, /* isAbove= */ nonDefaultsOfChunk[i >> shift] == 0)) {
                int chunk = usedChunks.next(i >> shift);
                i = chunk == Bitmap.NONE ? end : chunk << shift;
            } else if (chunks[i >> shift][inChunk(i)] == 0) {
                i++;
            } else {
                return i;
            }
        }
        return end;
    }

    public void clear(int from, int count) {
        int end = from + count;
        for (int i = nextNonDefault(from, end); i < end; i = nextNonDefault(i + 1, end)) {
            set(i, defaultValue);
        }
    }

    /** The two ranges must not overlap. */
    public void copy(int from, int to, int count) {
        clear(to, count);
        int end = from + count;
        for (int i = nextNonDefault(from, end); i < end; i = nextNonDefault(i + 1, end)) {
            set(i - from + to, get(i));
        }
    }

    // ---- snapshots

    /** Writes 0 if all elements have the default value. Otherwise writes 1, and then every element. */
    public void save(Snapshot.Writer out) {
        if (isAllDefault()) {
            out.putInt(0);
            return;
        }
        out.putInt(1);
        for (int i = 0; i < length; i++) {
            out.putInt(get(i));
        }
    }

    public void load(Snapshot.Reader in) {
        boolean allDefault = in.getInt() == 0;
        if (allDefault) {
            clear(0, length);
            return;
        }
        for (int i = 0; i < length; i++) {
            set(i, in.getInt());
        }
    }
}
