package dev.pagetwin.checker.model.explore.engine;

import dev.pagetwin.checker.model.explore.engine.keys.KeyHash;
import java.util.Arrays;

/**
 * Holds newly found states of a parallel breadth-first search until they are sent to the workers that own them. The
 * search expands a <em>chunk</em> of consecutive states, the <em>parents</em>, at a time. A batch holds the successors
 * of one chunk. {@link ChunkExpander} fills the batch, and {@link SliceWorker} packs it into messages. The arrays are
 * reused for the next chunk.
 *
 * <p>A successor has three parts, which are kept in parallel arrays:
 *
 * <ul>
 *   <li>The <em>key</em> identifies the state. Its hash selects the state's <em>partition</em>, and so its owner.
 *   <li>The <em>payload</em> is the encoded state. There are no payloads if a state fits into its key.
 *   <li>The <em>origin</em> is a long that says how the state was reached. The top 28 bits are the parent's index in
 *       the chunk. The next 24 bits are the <em>ordinal</em>: 0 for the parent's first successor, and so on. The low 12
 *       bits are the <em>action</em>: a number for the kind of step that was taken.
 * </ul>
 *
 * <p>The successors are sorted by partition, and within a partition in the order in which they were found.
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
    /** The number of longs at the start of {@link #payload} that are filled. */
    private int payloadUsed;

    /**
     * @param keyWords the length of a key in longs: 1 or 2
     * @param hasPayloads false if a state fits into its key
     */
    SuccessorBatch(int keyWords, boolean hasPayloads) {
        this.keyWords = keyWords;
        this.hasPayloads = hasPayloads;
    }

    /** The position of the chunk's first parent among the states of its depth. Batches arrive in this order. */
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

    /** All payloads, one after the other. */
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
    void begin(long firstParentPosition) {
        chunkPosition = firstParentPosition;
        payloadUsed = 0;
    }

    /** Appends a payload, and returns its offset. With {@code withLength}, the payload's length is stored first. */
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
     * Copies the successors from the three {@code found} arrays into this batch, and sorts them by partition on the way
     * (a counting sort). Their payloads must have been appended already.
     *
     * @param foundOffsets for each successor, the offset that {@link #appendPayload} has returned
     * @param count the number of successors
     * @param histogram the number of successors in each partition
     * @param partitionBits log2 of the number of partitions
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
            long hash = KeyHash.ofKeyAt(foundKeys, i * keyWords, keyWords);
            int partition = KeyHash.partitionOf(hash, partitionBits);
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
