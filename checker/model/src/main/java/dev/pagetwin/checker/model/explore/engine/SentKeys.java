package dev.pagetwin.checker.model.explore.engine;

import dev.pagetwin.checker.model.explore.engine.keys.KeyHash;

/**
 * A cache of the state keys that a {@link Slice} has already sent to other slices. A successor whose key is in the
 * cache is not sent again, which saves shuffle traffic. The cache is direct-mapped, with an equal number of slots for
 * each hash partition; a new key evicts the old one in its slot.
 *
 * <p>Spark may run a task several times, and use the output of any attempt. Dropping a key still loses no state. An
 * attempt that expands level d drops a key in two cases:
 *
 * <ol>
 *   <li>The same attempt has sent it. The key is then earlier in the same output, and only its first arrival counts.
 *   <li>An attempt at a lower level has sent it. Successors are deterministic, so every attempt at that level has sent
 *       the key too, or dropped it for one of these two reasons. By induction, the key's owner has visited it before
 *       level d starts.
 * </ol>
 *
 * <p>So the cache may be reused only if all its keys were sent at lower levels, which {@link #isUsableAtLevel} checks.
 * Keys sent at the same level are unsafe, because the earlier attempt may have lost its output. Keys sent at a higher
 * level are unsafe too; they occur when Spark goes back to recompute a lost level. An empty cache is always safe. A
 * cache belongs to one search, one slice and one attempt at a time.
 */
public final class SentKeys {
    private static final int MIN_SLOT_BITS = 4;
    private static final int MAX_WORDS = 1 << 28;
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

    /** Starts caching the keys that the slice sends at this level. */
    void beginLevel(int number, int level) {
        if (number != slice || !isUsableAtLevel(level)) {
            throw new IllegalStateException("sent by slice " + slice + " at level " + highestLevel + ", used by slice "
                    + number + " at level " + level);
        }
        highestLevel = level;
    }

    /** Removes the successors already sent, preserving order. */
    void removeAlreadySentFrom(SuccessorBatch successors) {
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
     * Compacts the successors in [from, end). Each successor whose key is not cached is moved down, starting at index
     * {@code to}, and its key is cached. Returns the index after the last moved successor.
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
            // Zero marks an empty slot, so a zero key is never dropped.
            if (table[slot] != key || key == 0) {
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
            // As above, a zero key is never dropped.
            if (table[slot] != hi || table[slot + 1] != lo || (hi | lo) == 0) {
                table[slot] = hi;
                table[slot + 1] = lo;
                move(successors, i, next++);
            }
        }
        return next;
    }

    /** Moves a successor to another index. Its payload stays in place. */
    private void move(SuccessorBatch successors, int from, int to) {
        System.arraycopy(successors.keys(), from * keyWords, successors.keys(), to * keyWords, keyWords);
        successors.origins()[to] = successors.origins()[from];
        if (successors.payloadOffsets().length > 0) {
            successors.payloadOffsets()[to] = successors.payloadOffsets()[from];
        }
    }

    /** Grows the cache, up to its limit, once the number of keys sent reaches its capacity. */
    private void grow() {
        while (keysSent >= ((long) partitions << slotBits) && slotBits < maxSlotBits) {
            long[] old = slots;
            int oldBits = slotBits++;
            slots = new long[(partitions << slotBits) * keyWords];
            for (int i = 0; i < old.length / keyWords; i++) {
                // The slot is given by the low slotBits bits of the hash.
                int slotInPartition = (int) KeyHash.ofKeyAt(old, i * keyWords, keyWords) & ((1 << slotBits) - 1);
                // Skip empty slots, whose zero key hashes to 0. A real key that hashes to slot 0 is lost too, which
                // only means that it may be sent again.
                if (slotInPartition != 0) {
                    int partition = i >>> oldBits;
                    int slot = (partition << slotBits) | slotInPartition;
                    System.arraycopy(old, i * keyWords, slots, slot * keyWords, keyWords);
                }
            }
        }
    }
}
