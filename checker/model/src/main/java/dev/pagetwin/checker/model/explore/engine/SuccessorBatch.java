package dev.pagetwin.checker.model.explore.engine;

import dev.pagetwin.checker.model.explore.engine.keys.KeyHash;
import java.util.Arrays;

/**
 * The successors of one chunk of the frontier, ready to be sent. {@link ChunkExpander} fills the batch and
 * {@link SliceWorker} packs it into messages. The arrays are reused for the next chunk.
 *
 * <p>Each successor has a key, an origin and, unless a state is its own key, a payload with the encoded state. They are
 * kept in parallel arrays, sorted by hash partition and then by the order of discovery.
 *
 * <p>An <em>origin</em> says where a successor came from. From the top bit down, this long holds the parent's index in
 * the chunk, the successor's ordinal (0 for the parent's first transition, and so on) in 24 bits, and the action in 12
 * bits.
 */
final class SuccessorBatch {
    private static final int ACTION_BITS = 12;
    private static final int ORDINAL_BITS = 24;
    static final int MAX_ORDINALS = 1 << ORDINAL_BITS;

    private final int keyWords;
    private final boolean hasPayloads;
    private long chunkPosition;
    private int[] partitionStarts = new int[0];
    private long[] keys = new long[0];
    private long[] origins = new long[0];
    private int[] payloadOffsets = new int[0];
    private long[] payload = new long[0];
    private int payloadUsed;

    /**
     * @param keyWords words of a key
     * @param carriesPayload whether the states are more than their keys
     */
    SuccessorBatch(int keyWords, boolean carriesPayload) {
        this.keyWords = keyWords;
        this.hasPayloads = carriesPayload;
    }

    /** The position of the first parent in its level. Batches arrive in this order. */
    long chunkPosition() {
        return chunkPosition;
    }

    /** The number of successors. */
    int size() {
        return partitionStarts.length == 0 ? 0 : partitionStarts[partitionStarts.length - 1];
    }

    /** The start index of each partition's successors, followed by the total count. */
    int[] partitionStarts() {
        return partitionStarts;
    }

    int startOfPartition(int partition) {
        return partitionStarts[partition];
    }

    int endOfPartition(int partition) {
        return partitionStarts[partition + 1];
    }

    long[] keys() {
        return keys;
    }

    long[] payload() {
        return payload;
    }

    /** The offset of each successor in {@link #payload()}. */
    int[] payloadOffsets() {
        return payloadOffsets;
    }

    long[] origins() {
        return origins;
    }

    static int parentIndexOf(long origin) {
        return (int) (origin >>> (ACTION_BITS + ORDINAL_BITS));
    }

    static int ordinalOf(long origin) {
        return (int) (origin >>> ACTION_BITS) & (MAX_ORDINALS - 1);
    }

    static int actionOf(long origin) {
        return (int) origin & ((1 << ACTION_BITS) - 1);
    }

    static long packOrigin(int parent, int ordinal, int action) {
        return ((long) parent << ORDINAL_BITS | ordinal) << ACTION_BITS | action;
    }

    /** Starts a batch for the chunk whose first state has this position. */
    void begin(long firstParent) {
        chunkPosition = firstParent;
        payloadUsed = 0;
    }

    /** Appends a payload, optionally length-prefixed; returns its offset. */
    int appendPayload(long[] words, int from, int length, boolean withLength) {
        int need = payloadUsed + length + 1;
        if (need > payload.length) {
            int grownLength = payload.length + payload.length / 2 + 256;
            payload = Arrays.copyOf(payload, Math.max(need, grownLength));
        }
        int at = payloadUsed;
        if (withLength) {
            payload[payloadUsed++] = length;
        }
        System.arraycopy(words, from, payload, payloadUsed, length);
        payloadUsed += length;
        return at;
    }

    /**
     * Takes over the successors that were found, sorted by partition with a counting sort.
     *
     * @param count the number of successors in the three parallel arrays
     * @param histogram the number of successors in each partition
     */
    void fillSortedByPartition(
            long[] foundKeys, long[] foundOrigins, int[] foundOffsets, int count, int[] histogram, int partitionBits) {
        int[] nextIndexByPartition = computeStarts(histogram);
        if (origins.length < count) {
            // Leave some room for a slightly larger batch.
            int room = count + count / 8;
            keys = new long[room * keyWords];
            origins = new long[room];
            if (hasPayloads) {
                payloadOffsets = new int[room];
            }
        }
        for (int i = 0; i < count; i++) {
            int partition = KeyHash.partitionOf(KeyHash.ofKeyAt(foundKeys, i * keyWords, keyWords), partitionBits);
            int to = nextIndexByPartition[partition]++;
            origins[to] = foundOrigins[i];
            if (keyWords == 1) {
                keys[to] = foundKeys[i];
            } else {
                keys[2 * to] = foundKeys[2 * i];
                keys[2 * to + 1] = foundKeys[2 * i + 1];
            }
            if (hasPayloads) {
                payloadOffsets[to] = foundOffsets[i];
            }
        }
    }

    /** Computes where each partition starts, and returns a copy of these indices. */
    private int[] computeStarts(int[] histogram) {
        if (partitionStarts.length != histogram.length + 1) {
            partitionStarts = new int[histogram.length + 1];
        }
        for (int p = 0; p < histogram.length; p++) {
            partitionStarts[p + 1] = partitionStarts[p] + histogram[p];
        }
        return Arrays.copyOf(partitionStarts, histogram.length);
    }
}
