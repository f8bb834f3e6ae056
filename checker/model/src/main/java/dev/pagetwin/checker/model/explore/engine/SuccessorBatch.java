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
 *   <li>The <em>origin</em> says from which parent, and by which step, the state was reached; see
 *       {@link SuccessorOrigin}.
 * </ul>
 *
 * <p>The successors are sorted by partition, and within a partition in the order in which they were found.
 */
final class SuccessorBatch {
    /** Added whenever {@link #payloads} grows, so that a small array does not grow in tiny steps. */
    private static final int EXTRA_PAYLOAD_WORDS = 256;

    private final int keyWords;
    private final boolean hasPayloads;
    private long chunkPosition;

    /** The index of each partition's first successor, followed by the number of all successors. */
    private int[] partitionStarts = new int[0];

    // The parallel arrays.
    private long[] keys = new long[0];
    private long[] origins = new long[0];
    private int[] payloadOffsets = new int[0];

    /** All payloads, one after the other, in the order in which they were found. */
    private long[] payloads = new long[0];

    private int payloadWordsUsed;

    /**
     * @param keyWords the length of a key in longs: 1 or 2
     * @param hasPayloads false if a state fits into its key
     */
    SuccessorBatch(int keyWords, boolean hasPayloads) {
        this.keyWords = keyWords;
        this.hasPayloads = hasPayloads;
    }

    /** The {@link StatePosition} of the chunk's first parent. */
    long chunkPosition() {
        return chunkPosition;
    }

    /** The number of successors. */
    int size() {
        return partitionStarts.length == 0 ? 0 : partitionStarts[partitionStarts.length - 1];
    }

    int startOfPartition(int partition) {
        return partitionStarts[partition];
    }

    int endOfPartition(int partition) {
        return partitionStarts[partition + 1];
    }

    /** Moves the end of a partition, which is also the start of the next one, after successors were removed. */
    void setEndOfPartition(int partition, int end) {
        partitionStarts[partition + 1] = end;
    }

    long[] keys() {
        return keys;
    }

    /** All payloads, one after the other. */
    long[] payloads() {
        return payloads;
    }

    /** The offset of each successor in {@link #payloads()}. */
    int[] payloadOffsets() {
        return payloadOffsets;
    }

    long[] origins() {
        return origins;
    }

    /** Moves a successor to another index, and overwrites the successor there. */
    void move(int from, int to) {
        System.arraycopy(keys, from * keyWords, keys, to * keyWords, keyWords);
        origins[to] = origins[from];
        if (hasPayloads) {
            payloadOffsets[to] = payloadOffsets[from];
        }
    }

    /**
     * Starts a batch for the chunk whose first parent has this position. The caller then appends each successor's
     * payload as it is found, and adds the keys and origins at the end, with {@link #fillSortedByPartition}.
     */
    void begin(long position) {
        chunkPosition = position;
        payloadWordsUsed = 0;
    }

    /**
     * Appends a payload, and returns its offset.
     *
     * @param payloadsVaryInLength if true, a word with the payload's length is stored before it
     */
    int appendPayload(long[] words, int from, int length, boolean payloadsVaryInLength) {
        int lengthWithPrefix = 1 + length;
        int neededWords = payloadWordsUsed + lengthWithPrefix;
        if (neededWords > payloads.length) {
            int grownLength = payloads.length + payloads.length / 2 + EXTRA_PAYLOAD_WORDS;
            payloads = Arrays.copyOf(payloads, Math.max(neededWords, grownLength));
        }
        int offset = payloadWordsUsed;
        if (payloadsVaryInLength) {
            payloads[payloadWordsUsed++] = length;
        }
        System.arraycopy(words, from, payloads, payloadWordsUsed, length);
        payloadWordsUsed += length;
        return offset;
    }

    /**
     * Copies the successors into this batch, and sorts them by partition on the way (a counting sort). The three
     * {@code found} arrays are parallel, and list {@code count} successors in the order in which they were found.
     *
     * @param foundOffsets for each successor, the offset that {@link #appendPayload} has returned
     * @param countByPartition how many of the successors belong to each partition
     * @param partitionBits log2 of the number of partitions
     */
    void fillSortedByPartition(
            long[] foundKeys,
            long[] foundOrigins,
            int[] foundOffsets,
            int count,
            int[] countByPartition,
            int partitionBits) {
        computePartitionStarts(countByPartition);
        makeRoomFor(count);
        int[] nextIndexByPartition = Arrays.copyOf(partitionStarts, countByPartition.length);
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

    private void computePartitionStarts(int[] countByPartition) {
        if (partitionStarts.length != countByPartition.length + 1) {
            partitionStarts = new int[countByPartition.length + 1];
        }
        for (int partition = 0; partition < countByPartition.length; partition++) {
            partitionStarts[partition + 1] = partitionStarts[partition] + countByPartition[partition];
        }
    }

    /** Replaces the parallel arrays if they are too short. The new ones leave room for a slightly larger batch. */
    private void makeRoomFor(int count) {
        if (origins.length < count) {
            int capacity = count + count / 8;
            keys = new long[capacity * keyWords];
            origins = new long[capacity];
            if (hasPayloads) {
                payloadOffsets = new int[capacity];
            }
        }
    }
}
