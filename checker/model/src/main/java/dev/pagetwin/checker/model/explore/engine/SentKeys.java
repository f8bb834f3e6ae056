package dev.pagetwin.checker.model.explore.engine;

import dev.pagetwin.checker.model.explore.engine.keys.KeyHash;

/**
 * A cache of the states that one worker of a breadth-first search has already sent, so that it need not send them
 * again. A state is identified by its <em>key</em>. The states are divided by their hash into <em>partitions</em>. Each
 * worker owns a range of partitions, called a {@link Slice}, and sends each successor state to its owner. The cache is
 * direct-mapped, with an equal number of slots for each partition; a new key evicts the old key in its slot.
 *
 * <p>On Apache Spark, a worker may make several <em>attempts</em> at the same level of the search, and Spark may use
 * the output of any attempt. Even so, no state is lost by skipping a cached key. The key was cached in one of two ways:
 *
 * <ol>
 *   <li>The current attempt has sent the key. Then the key is already in this attempt's output.
 *   <li>An attempt at a lower level has sent the key. All attempts at a level compute the same successors. So the
 *       attempt whose output was used has also sent the key, or has skipped it for one of these two reasons. By
 *       induction, the owner has received the key before the current level starts.
 * </ol>
 *
 * <p>This argument fails for keys from another attempt at the same level, because Spark may have lost that attempt's
 * output. It also fails for keys from a higher level, which occur when Spark goes back to recompute a lost level. So an
 * attempt may reuse a cache only if {@link #isUsableAtLevel} says so. An empty cache is always safe. A cache belongs to
 * one search and one slice, and only one attempt may use it at a time.
 */
public final class SentKeys {
    private static final int MIN_SLOT_BITS = 4;

    /** The limit on the size of one cache, in longs. */
    private static final int MAX_WORDS = 1 << 28;

    /** All caches together may take the heap size divided by this. */
    private static final int HEAP_DIVISOR = 8;

    private final int slice;

    /** The length of a key in longs: 1 or 2. */
    private final int keyWords;

    private final int partitions;
    private final int maxSlotBits;

    /** Log2 of the number of slots per partition. */
    private int slotBits = MIN_SLOT_BITS;

    /** The cached keys, partition after partition. A slot of zeros is empty. */
    private long[] slots;

    /** The number of keys that have been sent so far. It decides when the cache grows. */
    private long keysSent;

    /** The highest level at which a cached key was sent, or -1. */
    private int highestLevel = -1;

    SentKeys(int slice, int keyWords, int partitions, int maxSlotBits) {
        this.slice = slice;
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
    public int slice() {
        return slice;
    }

    /** Whether all cached keys were sent below the given search level. */
    public boolean isUsableAtLevel(int level) {
        return highestLevel < level;
    }

    /** Starts caching the keys that the slice with this number sends at this level. */
    void beginLevel(int number, int level) {
        if (number != slice || !isUsableAtLevel(level)) {
            throw new IllegalStateException("sent by slice " + slice + " at level " + highestLevel + ", used by slice "
                    + number + " at level " + level);
        }
        highestLevel = level;
    }

    /** Removes the successors that were already sent, and caches the keys of the others. These keep their order. */
    void removeAlreadySentFrom(SuccessorBatch successors) {
        // The successors are sorted by partition. This array holds the index at which each partition starts, and then
        // the total count. It is updated in place as the kept successors move down.
        int[] starts = successors.partitionStarts();
        int from = 0;
        int keptCount = 0;
        for (int partition = 0; partition + 1 < starts.length; partition++) {
            int end = starts[partition + 1];
            starts[partition] = keptCount;
            keptCount = keepUnsent(successors, partition, from, end, keptCount);
            from = end;
        }
        starts[starts.length - 1] = keptCount;
        grow();
    }

    /**
     * Filters the successors of one partition, at the indexes [from, end). A successor is kept if its key is not in the
     * cache, and the key is then added. The kept successors move down to the indexes from {@code to} on. Returns the
     * index after the last kept successor.
     */
    private int keepUnsent(SuccessorBatch successors, int partition, int from, int end, int to) {
        int next = keyWords == 1
                ? keepUnsentOfOneWord(successors, partition, from, end, to)
                : keepUnsentOfTwoWords(successors, partition, from, end, to);
        keysSent += next - to;
        return next;
    }

    private int keepUnsentOfOneWord(SuccessorBatch successors, int partition, int from, int end, int to) {
        long[] keys = successors.keys();
        long[] table = slots;
        int firstSlot = partition << slotBits;
        int mask = (1 << slotBits) - 1;
        int next = to;
        for (int i = from; i < end; i++) {
            long key = keys[i];
            int slot = firstSlot | ((int) KeyHash.of(key) & mask);
            // Zero marks an empty slot, so a key of zero never counts as cached.
            boolean isCached = table[slot] == key && key != 0;
            if (!isCached) {
                table[slot] = key;
                move(successors, i, next++);
            }
        }
        return next;
    }

    private int keepUnsentOfTwoWords(SuccessorBatch successors, int partition, int from, int end, int to) {
        long[] keys = successors.keys();
        long[] table = slots;
        int firstSlot = partition << slotBits;
        int mask = (1 << slotBits) - 1;
        int next = to;
        for (int i = from; i < end; i++) {
            long hi = keys[2 * i];
            long lo = keys[2 * i + 1];
            int slot = 2 * (firstSlot | ((int) KeyHash.of(hi, lo) & mask));
            // Zeros mark an empty slot, so a key of zeros never counts as cached.
            boolean isCached = table[slot] == hi && table[slot + 1] == lo && (hi | lo) != 0;
            if (!isCached) {
                table[slot] = hi;
                table[slot + 1] = lo;
                move(successors, i, next++);
            }
        }
        return next;
    }

    /**
     * Moves a successor to another index of the batch's parallel arrays. They hold its key, its origin (how it was
     * reached), and the offset of its payload (its full encoding). The payload itself stays in place.
     */
    private void move(SuccessorBatch successors, int from, int to) {
        System.arraycopy(successors.keys(), from * keyWords, successors.keys(), to * keyWords, keyWords);
        successors.origins()[to] = successors.origins()[from];
        if (successors.payloadOffsets().length > 0) {
            successors.payloadOffsets()[to] = successors.payloadOffsets()[from];
        }
    }

    /** Doubles the cache until it has more slots than keys were sent, or has reached its size limit. */
    private void grow() {
        while (keysSent >= ((long) partitions << slotBits) && slotBits < maxSlotBits) {
            long[] old = slots;
            int oldBits = slotBits++;
            slots = new long[(partitions << slotBits) * keyWords];
            for (int i = 0; i < old.length / keyWords; i++) {
                // The slot is given by the low slotBits bits of the hash.
                int slotInPartition = (int) KeyHash.ofKeyAt(old, i * keyWords, keyWords) & ((1 << slotBits) - 1);
                // An empty slot holds the key 0, whose hash is 0. So skipping slot 0 skips all empty slots. It also
                // drops a real key that belongs in slot 0, which only means that this key may be sent again.
                if (slotInPartition != 0) {
                    int partition = i >>> oldBits;
                    int slot = (partition << slotBits) | slotInPartition;
                    System.arraycopy(old, i * keyWords, slots, slot * keyWords, keyWords);
                }
            }
        }
    }
}
