package dev.pagetwin.checker.model.explore.engine.keys;

import java.util.BitSet;

/**
 * A set that finds the duplicates among the new states of a breadth-first search. It holds a <em>key</em> for each
 * state: one or two longs that identify the state. A key is passed as an array and an offset. Each key gets an
 * <em>arrival number</em>: 0 for the first one added, 1 for the next, and so on.
 *
 * <p>The set is an open-addressing hash table with linear probing. It serves one level (depth) of the search. The keys
 * of earlier levels are kept in <em>runs</em>: plain arrays of keys, sorted by the low 32 bits of their hashes (see
 * {@link SortedRuns}). The same bits choose a key's slot in this table, a higher value a higher slot. So the table is
 * almost in the order of a run. Looking up all keys of a run, or turning the table into a run, is therefore one
 * sequential pass over memory.
 */
public final class ArrivedKeys {
    /** In {@link #arrivalNumbersPlusOne}, marks a free slot. */
    private static final int FREE = 0;

    private static final int MIN_CAPACITY = 64;

    /** The most keys for which the table is sized in advance. */
    private static final int MAX_EXPECTED = 1 << 24;

    /** The length of the largest array that the JVM allocates. */
    private static final int MAX_WORDS = Integer.MAX_VALUE - 8;

    /** The length of a key in longs: 1 or 2. */
    private final int keyWords;

    private int capacity;

    /** The key in each slot, {@link #keyWords} longs per slot. */
    private long[] slots;

    /** For each slot, {@link #FREE} or the arrival number of its key plus 1. So in a new array, all slots are free. */
    private int[] arrivalNumbersPlusOne;

    private int size;

    /**
     * Creates a table with room for about the expected number of keys. The table grows if more arrive.
     */
    public ArrivedKeys(int keyWords, int expected) {
        this.keyWords = keyWords;
        // Round up to the next higher power of two.
        this.capacity = Math.max(MIN_CAPACITY, Integer.highestOneBit(Math.min(expected, MAX_EXPECTED)) << 1);
        this.slots = new long[capacity * keyWords];
        this.arrivalNumbersPlusOne = new int[capacity];
    }

    public int size() {
        return size;
    }

    /** Adds the key at this offset; returns whether it is new. */
    public boolean add(long[] keys, int offset, long hash) {
        int slot = findSlot(keys, offset, hash);
        if (isOccupiedFast(slot)) {
            return false;
        }
        put(slot, keys, offset, /* arrivalNumber= */ size);
        size++;
        boolean isOverHalfFull = 2L * size > capacity;
        if (isOverHalfFull) {
            grow();
        }
        return true;
    }

    private int arrivalNumberAt(int slot) {
        return arrivalNumbersPlusOne[slot] - 1;
    }

    private boolean isOccupied(int slot) {
        return arrivalNumbersPlusOne[slot] != FREE;
    }

    /**
     * The same as {@link #isOccupied}, but faster for a caller that reads the slot's key anyway. The key of a free slot
     * is zero, so for any other key there is no need to read a second array.
     */
    private boolean isOccupiedFast(int slot) {
        boolean hasNonZeroKey = keyWords == 1 ? slots[slot] != 0 : (slots[2 * slot] | slots[2 * slot + 1]) != 0;
        return hasNonZeroKey || isOccupied(slot);
    }

    /** The slot at which probing starts: the low 32 bits of the hash, scaled to the capacity. */
    private int homeSlot(long hash) {
        // This is hash * capacity / 2^32.
        return (int) ((Integer.toUnsignedLong((int) hash) * capacity) >>> Integer.SIZE);
    }

    /** The slot of the key, or the free one where it goes. */
    private int findSlot(long[] keys, int offset, long hash) {
        return keyWords == 1 ? findSlot(keys[offset], hash) : findSlot(keys[offset], keys[offset + 1], hash);
    }

    /** Probes for a key of one word. */
    private int findSlot(long key, long hash) {
        int slot = homeSlot(hash);
        while (slots[slot] != key && isOccupiedFast(slot)) {
            slot = slotAfter(slot);
        }
        return slot;
    }

    /** Probes for a key of two words. */
    private int findSlot(long hi, long lo, long hash) {
        int slot = homeSlot(hash);
        while ((slots[2 * slot] != hi || slots[2 * slot + 1] != lo) && isOccupiedFast(slot)) {
            slot = slotAfter(slot);
        }
        return slot;
    }

    private int slotAfter(int slot) {
        return slot + 1 == capacity ? 0 : slot + 1;
    }

    private void put(int slot, long[] keys, int offset, int arrivalNumber) {
        arrivalNumbersPlusOne[slot] = arrivalNumber + 1;
        slots[slot * keyWords] = keys[offset];
        if (keyWords == 2) {
            slots[2 * slot + 1] = keys[offset + 1];
        }
    }

    /** Doubles the capacity, and inserts all keys again. */
    private void grow() {
        long wanted = 2L * capacity;
        if (wanted * keyWords > MAX_WORDS) {
            // The option --shards divides a search on Spark among more tasks.
            throw new IllegalStateException("a partition has too many states: use more shards");
        }
        long[] oldSlots = slots;
        int[] oldNumbersPlusOne = arrivalNumbersPlusOne;
        capacity = (int) wanted;
        slots = new long[capacity * keyWords];
        arrivalNumbersPlusOne = new int[capacity];
        for (int oldSlot = 0; oldSlot < oldNumbersPlusOne.length; oldSlot++) {
            if (oldNumbersPlusOne[oldSlot] != FREE) {
                int offset = oldSlot * keyWords;
                int slot = findSlot(oldSlots, offset, KeyHash.ofKeyAt(oldSlots, offset, keyWords));
                put(slot, oldSlots, offset, /* arrivalNumber= */ oldNumbersPlusOne[oldSlot] - 1);
            }
        }
    }

    /** The arrival numbers of those keys of this table that also occur in one of the runs. */
    public BitSet arrivalsFoundIn(long[][] runs) {
        BitSet found = new BitSet(size);
        if (size == 0) {
            return found;
        }
        for (long[] run : runs) {
            for (int offset = 0; offset < run.length; offset += keyWords) {
                int slot = findSlot(run, offset, KeyHash.ofKeyAt(run, offset, keyWords));
                if (isOccupied(slot)) {
                    found.set(arrivalNumberAt(slot));
                }
            }
        }
        return found;
    }

    /** A sorted run of all keys whose arrival number is not in {@code excluded}. */
    public long[] sortedRunWithout(BitSet excluded) {
        long[] run = new long[(size - excluded.cardinality()) * keyWords];
        int keysInRun = 0;
        // Each key is inserted by insertion sort, which is cheap if the keys come almost sorted. In table order they
        // do, except for the wrapped keys, which sit at the start of the table but belong at the end of the run.
        for (int slot = 0; slot < capacity; slot++) {
            if (isOccupied(slot) && !isWrapped(slot) && !excluded.get(arrivalNumberAt(slot))) {
                SortedRuns.insert(run, keysInRun++, slots, slot * keyWords, keyWords);
            }
        }
        // Now add the wrapped keys. Probing never passes a free slot, so they all sit before the first free slot.
        for (int slot = 0; isOccupied(slot); slot++) {
            if (isWrapped(slot) && !excluded.get(arrivalNumberAt(slot))) {
                SortedRuns.insert(run, keysInRun++, slots, slot * keyWords, keyWords);
            }
        }
        return run;
    }

    /**
     * Whether probing for the key in this occupied slot wrapped around the end of the table. For example, in a table of
     * 64 slots, the key's home slot 63 was taken, so it went into slot 0.
     */
    private boolean isWrapped(int slot) {
        return homeSlot(KeyHash.ofKeyAt(slots, slot * keyWords, keyWords)) > slot;
    }
}
