package dev.pagetwin.checker.model.explore.engine;

import dev.pagetwin.checker.model.explore.engine.keys.KeyHash;
import dev.pagetwin.checker.model.explore.engine.keys.RecentKeys;
import java.util.Arrays;

/**
 * Collects the successor states that one thread of a breadth-first search finds, and drops most duplicates among them.
 * The thread's {@link ChunkExpander} works on a <em>chunk</em> of consecutive states at a time. At the end of a chunk,
 * this class sorts the successors into a {@link SuccessorBatch}, which is sent to other threads. The arrays are reused
 * for the next chunk.
 *
 * <p>A successor's <em>key</em> identifies it, and its <em>payload</em> is its full encoding. Its
 * {@linkplain SuccessorOrigin origin} says how it was reached. The hash of the key selects a <em>partition</em>: the
 * share of all states to which the successor belongs. The batch is sorted by partition.
 */
final class SuccessorCollector {
    /** The number of successors for which the arrays have room at first. */
    private static final int INITIAL_CAPACITY = 1 << 10;

    /** The length of a key in longs: 1 or 2. */
    private final int keyWords;

    private final boolean hasPayloads;
    private final boolean payloadsVaryInLength;

    /** Log2 of the number of partitions. */
    private final int partitionBits;

    /** How many of the collected successors belong to each partition. */
    private final int[] countByPartition;

    /** A small cache of the keys collected last. A duplicate is dropped only if its key is still in this cache. */
    private final RecentKeys recentKeys;

    // The successors collected so far, in parallel arrays. The offsets point into the payloads of the batch.
    private long[] keys;
    private long[] origins;
    private int[] payloadOffsets;
    private int successorCount;

    /**
     * The batch for this chunk. Keys and origins go into it at the chunk's end, when they can be sorted. Payloads go
     * into it at once, because only their offsets are sorted.
     */
    private SuccessorBatch batch;

    SuccessorCollector(Model model, int partitionBits) {
        this.keyWords = model.keys().words();
        this.hasPayloads = model.payloadWords() != 0;
        this.payloadsVaryInLength = model.payloadWords() == Model.VARIABLE;
        this.partitionBits = partitionBits;
        this.countByPartition = new int[1 << partitionBits];
        this.recentKeys = new RecentKeys(keyWords);
        this.keys = new long[keyWords * INITIAL_CAPACITY];
        this.origins = new long[INITIAL_CAPACITY];
        this.payloadOffsets = new int[hasPayloads ? INITIAL_CAPACITY : 0];
        // Never filled: beginChunk() replaces it. It only keeps the field from being null.
        this.batch = new SuccessorBatch(keyWords, hasPayloads);
    }

    /** Starts a chunk. {@code chunkPosition} locates the chunk's first state among the states of the same depth. */
    void beginChunk(SuccessorBatch output, long chunkPosition) {
        batch = output;
        batch.begin(chunkPosition);
        successorCount = 0;
        Arrays.fill(countByPartition, 0);
        recentKeys.clear();
    }

    /** Sorts the collected successors into the batch. */
    void endChunk() {
        batch.fillSortedByPartition(keys, origins, payloadOffsets, successorCount, countByPartition, partitionBits);
    }

    /** Collects a successor whose one-word key is the whole state. */
    void addKeyOnly(long origin, long key) {
        long hash = KeyHash.of(key);
        boolean isNew = recentKeys.add(hash, key);
        if (isNew) {
            int index = appendOrigin(origin, hash);
            keys[index] = key;
        }
    }

    /**
     * Collects a successor whose payload is the {@code length} longs at {@code words[from]}. A key of one word is in
     * {@code keyLow} alone.
     */
    void add(long origin, long keyHigh, long keyLow, long[] words, int from, int length) {
        long hash = keyWords == 1 ? KeyHash.of(keyLow) : KeyHash.of(keyHigh, keyLow);
        boolean isNew = keyWords == 1 ? recentKeys.add(hash, keyLow) : recentKeys.add(hash, keyHigh, keyLow);
        if (!isNew) {
            return;
        }
        int index = appendOrigin(origin, hash);
        if (keyWords == 1) {
            keys[index] = keyLow;
        } else {
            keys[2 * index] = keyHigh;
            keys[2 * index + 1] = keyLow;
        }
        if (hasPayloads) {
            payloadOffsets[index] = batch.appendPayload(words, from, length, payloadsVaryInLength);
        }
    }

    /** Makes room for one more successor, stores its origin, and returns its index in the arrays. */
    private int appendOrigin(long origin, long hash) {
        int index = successorCount;
        if (index == origins.length) {
            growByHalf();
        }
        origins[index] = origin;
        countByPartition[KeyHash.partitionOf(hash, partitionBits)]++;
        successorCount = index + 1;
        return index;
    }

    private void growByHalf() {
        int capacity = origins.length + origins.length / 2;
        keys = Arrays.copyOf(keys, capacity * keyWords);
        origins = Arrays.copyOf(origins, capacity);
        if (hasPayloads) {
            payloadOffsets = Arrays.copyOf(payloadOffsets, capacity);
        }
    }
}
