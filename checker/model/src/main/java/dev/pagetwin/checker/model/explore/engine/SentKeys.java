package dev.pagetwin.checker.model.explore.engine;

/**
 * A direct-mapped cache of the keys that one worker has already sent. Forgetting a key is harmless, because the
 * receiver drops duplicates too. It belongs to one search and one {@link Slice}. Not thread-safe.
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

    /** Partition after partition. Zero marks an empty slot, so a key of zero never counts as cached. */
    private long[] slots;

    /** Decides when the cache grows. */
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

    static int maxSlotBitsForHeap(int slices, int keyWords, int partitions) {
        long words = Math.min(MAX_WORDS, Runtime.getRuntime().maxMemory() / Long.BYTES / HEAP_DIVISOR / slices);
        long slotsPerPartition = Math.max(1, words / keyWords / partitions);
        return Long.numberOfTrailingZeros(Long.highestOneBit(slotsPerPartition));
    }

    public int sliceNumber() {
        return sliceNumber;
    }

    /**
     * Spark may lose a worker's messages and repeat the level. A cache that lists their keys as sent would then skip
     * those states. Keys of lower levels are safe, because all their messages have arrived.
     */
    public boolean isUsableAtLevel(int level) {
        return highestLevel < level;
    }

    void beginLevel(int sendingSlice, int level) {
        if (sendingSlice != sliceNumber || !isUsableAtLevel(level)) {
            String lastUse = "sent by slice " + sliceNumber + " at level " + highestLevel;
            throw new IllegalStateException(lastUse + ", used by slice " + sendingSlice + " at level " + level);
        }
        highestLevel = level;
    }

    /** Caches the keys of the successors that remain, which keep their order. */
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

    /** Returns false if the cache held the key already. */
    private boolean addKeyOfSuccessor(int partition, long[] keys, int index) {
        return keyWords == 1 ? add(partition, keys[index]) : add(partition, keys[2 * index], keys[2 * index + 1]);
    }

    private boolean add(int partition, long key) {
        int slot = firstSlotOf(partition) + slotInPartition(KeyHash.of(key));
        if (slots[slot] == key && key != 0) {
            return false;
        }
        slots[slot] = key;
        return true;
    }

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
            // An empty slot has key and hash 0, and could overwrite a real key. So skip slot 0: forgetting is harmless.
            boolean mayBeEmpty = slotInPartition == 0;
            if (!mayBeEmpty) {
                int partition = oldSlot >>> oldSlotBits;
                int slot = firstSlotOf(partition) + slotInPartition;
                System.arraycopy(oldSlots, oldSlot * keyWords, slots, slot * keyWords, keyWords);
            }
        }
    }
}
