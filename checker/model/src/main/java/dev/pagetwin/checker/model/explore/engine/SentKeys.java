package dev.pagetwin.checker.model.explore.engine;

import dev.pagetwin.checker.model.explore.engine.keys.KeyHash;

/**
 * A cache of the states that one worker of a breadth-first search has already sent, so that it need not send them
 * again. A state is identified by its <em>key</em>, one or two longs. The states are divided by their hash into
 * <em>partitions</em>, and the cache has an equal number of slots for each partition. It is direct-mapped: a new key
 * evicts the old key in its slot. Forgetting a key is harmless, because the receiver drops duplicates too.
 *
 * <p>A cache belongs to one search and one {@link Slice}, a worker's share of the states. Not thread-safe.
 */
public final class SentKeys {
    private static final int MIN_SLOT_BITS = 4;

    /** The limit on the size of one cache, in longs. */
    private static final int MAX_WORDS = 1 << 28;

    /** All caches together may take the heap size divided by this. */
    private static final int HEAP_DIVISOR = 8;

    private final int sliceNumber;

    /** The length of a key in longs: 1 or 2. */
    private final int keyWords;

    private final int partitions;
    private final int maxSlotBits;

    /** Log2 of the number of slots per partition. */
    private int slotBits = MIN_SLOT_BITS;

    /**
     * The cached keys, partition after partition. Zero marks an empty slot, so a key of zero never counts as cached.
     */
    private long[] slots;

    /** The number of keys that have been sent so far. It decides when the cache grows. */
    private long keysSent;

    /** The level of the last {@link #beginLevel}, or -1. */
    private int highestLevel = -1;

    SentKeys(int sliceNumber, int keyWords, int partitions, int maxSlotBits) {
        this.sliceNumber = sliceNumber;
        this.keyWords = keyWords;
        this.partitions = partitions;
        this.maxSlotBits = Math.max(MIN_SLOT_BITS, maxSlotBits);
        this.slots = new long[(partitions << slotBits) * keyWords];
    }

    /**
     * Log2 of the maximum slots per partition, chosen so that the caches of all slices fit in an eighth of the heap.
     */
    static int maxSlotBitsForHeap(int slices, int keyWords, int partitions) {
        long words = Math.min(MAX_WORDS, Runtime.getRuntime().maxMemory() / Long.BYTES / HEAP_DIVISOR / slices);
        long slotsPerPartition = Math.max(1, words / keyWords / partitions);
        // Log2, rounded down.
        return Long.numberOfTrailingZeros(Long.highestOneBit(slotsPerPartition));
    }

    /** The number of the slice that this cache belongs to. */
    public int sliceNumber() {
        return sliceNumber;
    }

    /**
     * Whether this cache may be used to expand the given level of the search: only if all its keys were sent at lower
     * levels. A new cache is always usable.
     *
     * <p>This matters on Apache Spark, which may lose a worker's messages and make the worker repeat a level. Say the
     * messages of level 5 are lost. The cache still lists their keys as sent. If the worker used it again, it would
     * skip those states, and they would never arrive. Keys from level 4 are safe to skip, because level 5 starts only
     * after all messages of level 4 have arrived.
     */
    public boolean isUsableAtLevel(int level) {
        return highestLevel < level;
    }

    /** Starts caching the keys that a slice sends at this level. */
    void beginLevel(int sendingSlice, int level) {
        if (sendingSlice != sliceNumber || !isUsableAtLevel(level)) {
            String lastUse = "sent by slice " + sliceNumber + " at level " + highestLevel;
            throw new IllegalStateException(lastUse + ", used by slice " + sendingSlice + " at level " + level);
        }
        highestLevel = level;
    }

    /** Removes the successors that were already sent, and caches the keys of the others. These keep their order. */
    void removeAlreadySentFrom(SuccessorBatch successors) {
        // The successors are sorted by partition. Those that are kept move down to close the gaps.
        long[] keys = successors.keys();
        int keptCount = 0;
        int oldStart = 0;
        for (int partition = 0; partition < partitions; partition++) {
            int oldEnd = successors.endOfPartition(partition);
            for (int i = oldStart; i < oldEnd; i++) {
                if (addKeyOfSuccessor(partition, keys, i)) {
                    successors.move(i, keptCount++);
                }
            }
            successors.setEndOfPartition(partition, keptCount);
            oldStart = oldEnd;
        }
        keysSent += keptCount;
        while (keysSent >= totalSlots() && slotBits < maxSlotBits) {
            doubleSize();
        }
    }

    /** Adds the key of the successor with this index. Returns false if the cache held it already. */
    private boolean addKeyOfSuccessor(int partition, long[] keys, int index) {
        return keyWords == 1 ? add(partition, keys[index]) : add(partition, keys[2 * index], keys[2 * index + 1]);
    }

    /** Adds a key of one word. Returns false if the cache held it already. */
    private boolean add(int partition, long key) {
        int slot = firstSlotOf(partition) + slotInPartition(KeyHash.of(key));
        if (slots[slot] == key && key != 0) {
            return false;
        }
        slots[slot] = key;
        return true;
    }

    /** Adds a key of two words. Returns false if the cache held it already. */
    private boolean add(int partition, long hi, long lo) {
        int slot = firstSlotOf(partition) + slotInPartition(KeyHash.of(hi, lo));
        if (slots[2 * slot] == hi && slots[2 * slot + 1] == lo && (hi | lo) != 0) {
            return false;
        }
        slots[2 * slot] = hi;
        slots[2 * slot + 1] = lo;
        return true;
    }

    private int firstSlotOf(int partition) {
        return partition << slotBits;
    }

    private int slotInPartition(long hash) {
        return (int) hash & ((1 << slotBits) - 1);
    }

    private long totalSlots() {
        return (long) partitions << slotBits;
    }

    private void doubleSize() {
        long[] oldSlots = slots;
        int oldSlotBits = slotBits;
        slotBits++;
        slots = new long[(partitions << slotBits) * keyWords];
        for (int oldSlot = 0; oldSlot < oldSlots.length / keyWords; oldSlot++) {
            int slotInPartition = slotInPartition(KeyHash.ofKeyAt(oldSlots, oldSlot * keyWords, keyWords));
            // An empty slot holds the key 0, whose hash is 0. Copying it could overwrite a real key, so everything that
            // would go to slot 0 is left out. That may forget a real key too, which is harmless.
            boolean mayBeEmpty = slotInPartition == 0;
            if (!mayBeEmpty) {
                int partition = oldSlot >>> oldSlotBits;
                int slot = firstSlotOf(partition) + slotInPartition;
                System.arraycopy(oldSlots, oldSlot * keyWords, slots, slot * keyWords, keyWords);
            }
        }
    }
}
