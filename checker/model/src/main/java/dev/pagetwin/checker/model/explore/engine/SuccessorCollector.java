package dev.pagetwin.checker.model.explore.engine;

import java.util.Arrays;

/** Collects the successors that one thread finds in a chunk, and drops most duplicates among them. */
final class SuccessorCollector {
    private static final int INITIAL_CAPACITY = 1 << 10;

    /** The length of a key in longs: 1 or 2. */
    private final int keyWords;

    private final boolean hasPayloads;
    private final boolean payloadsVaryInLength;

    private final int partitionBits;

    private final int[] countByPartition;

    private final RecentKeys recentKeys;

    // The successors collected so far, in parallel arrays. The offsets point into the payloads of the batch.
    private long[] keys;
    private long[] origins;
    private int[] payloadOffsets;
    private int successorCount;

    /**
     * Payloads go into it at once, because only their offsets are sorted. Keys and origins wait for the chunk's end.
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
        // Never filled: it only keeps the field from being null.
        this.batch = new SuccessorBatch(keyWords, hasPayloads);
    }

    void beginChunk(SuccessorBatch output, long chunkPosition) {
        batch = output;
        batch.begin(chunkPosition);
        successorCount = 0;
        Arrays.fill(countByPartition, 0);
        recentKeys.clear();
    }

    void endChunk() {
        batch.fillSortedByPartition(keys, origins, payloadOffsets, successorCount, countByPartition, partitionBits);
    }

    void addKeyOnly(long origin, long key) {
        long hash = KeyHash.of(key);
        boolean isNew = recentKeys.add(hash, key);
        if (isNew) {
            int index = appendOrigin(origin, hash);
            keys[index] = key;
        }
    }

    /** A key of one word is in {@code keyLow} alone. */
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

    /**
     * A small direct-mapped cache with which a thread drops most duplicate successors before it copies them. Zero marks
     * an empty slot, so a zero key is never found.
     */
    private static final class RecentKeys {
        /** Must be a power of two. */
        private static final int SLOTS = 1 << 13;

        private final long[] slots;

        RecentKeys(int keyWords) {
            this.slots = new long[SLOTS * keyWords];
        }

        void clear() {
            Arrays.fill(slots, 0);
        }

        /** Returns false if the cache held the key already. */
        boolean add(long hash, long key) {
            int slot = slotOf(hash);
            if (slots[slot] == key && key != 0) {
                return false;
            }
            slots[slot] = key;
            return true;
        }

        boolean add(long hash, long hi, long lo) {
            int offset = 2 * slotOf(hash);
            boolean isZeroKey = (hi | lo) == 0;
            if (slots[offset] == hi && slots[offset + 1] == lo && !isZeroKey) {
                return false;
            }
            slots[offset] = hi;
            slots[offset + 1] = lo;
            return true;
        }

        private static int slotOf(long hash) {
            return (int) hash & (SLOTS - 1);
        }
    }
}
