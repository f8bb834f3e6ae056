package dev.pagetwin.checker.model.explore.engine;

import java.util.Arrays;

/**
 * The successors of one chunk, until they are sent to their owners: keys, payloads and {@link SuccessorOrigin}s in
 * parallel arrays, which are reused. They are sorted by partition, and within it in the order found.
 */
final class SuccessorBatch {
    /** Added whenever {@link #payloads} grows, so that a small array does not grow in tiny steps. */
    private static final int EXTRA_PAYLOAD_WORDS = 256;

    private final int keyWords;
    private final boolean hasPayloads;
    private long chunkPosition;

    /** The index of each partition's first successor, followed by the number of all successors. */
    private int[] partitionStarts = new int[0];

    private long[] keys = new long[0];
    private long[] origins = new long[0];
    private int[] payloadOffsets = new int[0];

    /** All payloads, one after the other, in the order in which they were found. */
    private long[] payloads = new long[0];

    private int payloadWordsUsed;

    SuccessorBatch(int keyWords, boolean hasPayloads) {
        this.keyWords = keyWords;
        this.hasPayloads = hasPayloads;
    }

    long chunkPosition() {
        return chunkPosition;
    }

    int size() {
        return partitionStarts.length == 0 ? 0 : partitionStarts[partitionStarts.length - 1];
    }

    int startOfPartition(int partition) {
        return partitionStarts[partition];
    }

    int endOfPartition(int partition) {
        return partitionStarts[partition + 1];
    }

    void setEndOfPartition(int partition, int end) {
        partitionStarts[partition + 1] = end;
    }

    long[] keys() {
        return keys;
    }

    long[] payloads() {
        return payloads;
    }

    int[] payloadOffsets() {
        return payloadOffsets;
    }

    long[] origins() {
        return origins;
    }

    void move(int from, int to) {
        System.arraycopy(keys, from * keyWords, keys, to * keyWords, keyWords);
        origins[to] = origins[from];
        if (hasPayloads) {
            payloadOffsets[to] = payloadOffsets[from];
        }
    }

    /** Append each payload as it is found, and the keys and origins at the end, with {@link #fillSortedByPartition}. */
    void begin(long position) {
        chunkPosition = position;
        payloadWordsUsed = 0;
    }

    /** Returns the offset. Payloads that vary in length are each preceded by it. */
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

    /** A counting sort of {@code count} successors. {@code foundOffsets} are the results of {@link #appendPayload}. */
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
