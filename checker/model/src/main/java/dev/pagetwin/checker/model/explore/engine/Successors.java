package dev.pagetwin.checker.model.explore.engine;

import java.util.Arrays;

/**
 * The successors of one frontier chunk, in parallel arrays sorted by partition, then by discovery order. An origin
 * packs the parent's index in the chunk, the successor index and the action into one word.
 */
final class Successors {
    private static final int ACTION_BITS = 12;
    private static final int ORDINAL_BITS = 24;
    static final int MAX_ORDINALS = 1 << ORDINAL_BITS;

    private final int width;
    private final boolean carries;
    private long first;
    private int[] starts = new int[0];
    private long[] keys = new long[0];
    private long[] origins = new long[0];
    private int[] offsets = new int[0];
    private long[] payload = new long[0];
    private int payloadUsed;

    /**
     * @param keyWords words of a key
     * @param carriesPayload whether the states are more than their keys
     */
    Successors(int keyWords, boolean carriesPayload) {
        this.width = keyWords;
        this.carries = carriesPayload;
    }

    /** The position of the first parent in its level. Batches arrive in this order. */
    long first() {
        return first;
    }

    /** The number of successors. */
    int size() {
        return starts.length == 0 ? 0 : starts[starts.length - 1];
    }

    /** The start index of each partition's successors, followed by the total count. */
    int[] starts() {
        return starts;
    }

    int start(int partition) {
        return starts[partition];
    }

    int end(int partition) {
        return starts[partition + 1];
    }

    long[] keys() {
        return keys;
    }

    long[] payload() {
        return payload;
    }

    /** The offset of each successor in {@link #payload()}. */
    int[] offsets() {
        return offsets;
    }

    long[] origins() {
        return origins;
    }

    static int parent(long origin) {
        return (int) (origin >>> ACTION_BITS + ORDINAL_BITS);
    }

    static int ordinal(long origin) {
        return (int) (origin >>> ACTION_BITS) & MAX_ORDINALS - 1;
    }

    static int action(long origin) {
        return (int) origin & (1 << ACTION_BITS) - 1;
    }

    static long origin(int parent, int ordinal, int action) {
        return ((long) parent << ORDINAL_BITS | ordinal) << ACTION_BITS | action;
    }

    void begin(long firstParent) {
        first = firstParent;
        payloadUsed = 0;
    }

    /** Appends a payload, optionally length-prefixed; returns its offset. */
    int carry(long[] words, int from, int length, boolean withLength) {
        int need = payloadUsed + length + 1;
        if (need > payload.length) {
            payload = Arrays.copyOf(payload, Math.max(need, payload.length + (payload.length >> 1) + 256));
        }
        int at = payloadUsed;
        if (withLength) {
            payload[payloadUsed++] = length;
        }
        System.arraycopy(words, from, payload, payloadUsed, length);
        payloadUsed += length;
        return at;
    }

    /** Sorts the found successors by partition: a counting sort, one pass. */
    void fill(long[] found, long[] foundOrigins, int[] foundOffsets, int n, int[] histogram, int partitionBits) {
        int[] next = starts(histogram);
        if (origins.length < n) {
            int room = n + (n >> 3);
            keys = new long[room * width];
            origins = new long[room];
            if (carries) {
                offsets = new int[room];
            }
        }
        for (int i = 0; i < n; i++) {
            int to = next[Hash.partition(Hash.at(found, i * width, width), partitionBits)]++;
            origins[to] = foundOrigins[i];
            if (width == 1) {
                keys[to] = found[i];
            } else {
                keys[2 * to] = found[2 * i];
                keys[2 * to + 1] = found[2 * i + 1];
            }
            if (carries) {
                offsets[to] = foundOffsets[i];
            }
        }
    }

    private int[] starts(int[] histogram) {
        if (starts.length != histogram.length + 1) {
            starts = new int[histogram.length + 1];
        }
        for (int p = 0; p < histogram.length; p++) {
            starts[p + 1] = starts[p] + histogram[p];
        }
        return Arrays.copyOf(starts, histogram.length);
    }
}
