package dev.pagetwin.checker.model.explore.engine.keys;

import java.util.BitSet;

/**
 * A set that finds the duplicates among the new states of a breadth-first search. It holds a <em>key</em> for each
 * state: one or two longs that identify the state. The search divides the states into <em>partitions</em> by hash, and
 * each partition uses one such set for each level (depth). {@code PartitionInbox} adds the keys as the states arrive.
 * It drops the states that arrive twice, and the states that an earlier level has visited.
 *
 * <p>The set is an open-addressing hash table with linear probing. A key is passed as an array and an offset. Each key
 * gets an <em>arrival number</em>: 0 for the first one added, 1 for the next, and so on.
 *
 * <p>The keys of earlier levels are kept in <em>runs</em>: plain arrays of keys, sorted by hash (see
 * {@link SortedRuns}). In this table, a higher hash selects a higher slot, so the table is almost sorted by hash too.
 * Looking up all keys of a run, or turning the table into a run, is therefore one sequential pass over memory.
 */
public final class ArrivedKeys {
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

    /** For each slot, the arrival number of its key plus 1, or 0 if the slot is free. */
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
        if (isOccupied(slot)) {
            return false;
        }
        int arrivalNumber = size;
        size++;
        put(slot, keys, offset, arrivalNumber + 1);
        boolean isOverHalfFull = 2L * size > capacity;
        if (isOverHalfFull) {
            grow();
        }
        return true;
    }

    /**
     * Whether the slot is occupied. A free slot holds the key zero, but zero is also a valid key. So for that key, the
     * slot's arrival number decides.
     */
    private boolean isOccupied(int slot) {
        boolean hasNonZeroKey = keyWords == 1 ? slots[slot] != 0 : (slots[2 * slot] | slots[2 * slot + 1]) != 0;
        return hasNonZeroKey || arrivalNumbersPlusOne[slot] != 0;
    }

    /** The arrival number of the key at this offset, or -1. */
    private int arrivalNumberOf(long[] keys, int offset) {
        int slot = findSlot(keys, offset, KeyHash.ofKeyAt(keys, offset, keyWords));
        return arrivalNumbersPlusOne[slot] - 1;
    }

    /** The slot at which probing starts: the low 32 bits of the hash, scaled to the capacity. */
    private static int homeSlot(long hash, int capacity) {
        // This is hash * capacity / 2^32.
        return (int) ((Integer.toUnsignedLong((int) hash) * capacity) >>> Integer.SIZE);
    }

    /** The slot of the key, or the free one where it goes. */
    private int findSlot(long[] keys, int offset, long hash) {
        return keyWords == 1 ? findSlot(keys[offset], hash) : findSlot(keys[offset], keys[offset + 1], hash);
    }

    /** Probes for a key of one word. */
    private int findSlot(long key, long hash) {
        long[] table = slots;
        int max = capacity;
        int slot = homeSlot(hash, max);
        long occupant = table[slot];
        // Skip the slots that other keys occupy. The second half of the condition is isOccupied(slot), written out.
        while (occupant != key && (occupant != 0 || arrivalNumbersPlusOne[slot] != 0)) {
            slot = slot + 1 == max ? 0 : slot + 1;
            occupant = table[slot];
        }
        return slot;
    }

    /** Probes for a key of two words. */
    private int findSlot(long hi, long lo, long hash) {
        long[] table = slots;
        int max = capacity;
        int slot = homeSlot(hash, max);
        while (isOccupied(slot) && (table[2 * slot] != hi || table[2 * slot + 1] != lo)) {
            slot = slot + 1 == max ? 0 : slot + 1;
        }
        return slot;
    }

    private void put(int slot, long[] keys, int offset, int arrivalNumberPlusOne) {
        arrivalNumbersPlusOne[slot] = arrivalNumberPlusOne;
        slots[slot * keyWords] = keys[offset];
        if (keyWords == 2) {
            slots[2 * slot + 1] = keys[offset + 1];
        }
    }

    /** Doubles the capacity, and inserts all keys again. */
    private void grow() {
        long wanted = 2L * capacity;
        if (wanted * keyWords > MAX_WORDS) {
            throw new IllegalStateException("a partition has too many states: use more shards");
        }
        long[] oldSlots = slots;
        int[] oldNumbers = arrivalNumbersPlusOne;
        capacity = (int) wanted;
        slots = new long[capacity * keyWords];
        arrivalNumbersPlusOne = new int[capacity];
        for (int i = 0; i < oldNumbers.length; i++) {
            if (oldNumbers[i] != 0) {
                int offset = i * keyWords;
                int slot = findSlot(oldSlots, offset, KeyHash.ofKeyAt(oldSlots, offset, keyWords));
                put(slot, oldSlots, offset, oldNumbers[i]);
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
                int number = arrivalNumberOf(run, offset);
                if (number >= 0) {
                    found.set(number);
                }
            }
        }
        return found;
    }

    /** A sorted run of all keys whose arrival number is not in {@code duplicates}. */
    public long[] sortedRunWithout(BitSet duplicates) {
        // First add the keys in table order, except for those whose probing has wrapped around.
        long[] run = new long[(size - duplicates.cardinality()) * keyWords];
        int runSize = 0;
        for (int slot = 0; slot < capacity; slot++) {
            if (!isWrapped(slot)) {
                runSize = insertSorted(run, runSize, slot, duplicates);
            }
        }
        // A key that wrapped around has a high hash, and belongs at the end of the run. All such keys sit at the start
        // of the table, before the first free slot.
        for (int slot = 0; arrivalNumbersPlusOne[slot] != 0; slot++) {
            if (isWrapped(slot)) {
                runSize = insertSorted(run, runSize, slot, duplicates);
            }
        }
        return run;
    }

    /** Whether probing for the key in this slot wrapped around the end of the table. */
    private boolean isWrapped(int slot) {
        return arrivalNumbersPlusOne[slot] != 0
                && homeSlot(KeyHash.ofKeyAt(slots, slot * keyWords, keyWords), capacity) > slot;
    }

    /**
     * Inserts the key in a slot into the run, unless the slot is free or the key is a duplicate. This is one step of
     * insertion sort, which is cheap on almost sorted input. Returns the new number of keys in the run.
     */
    private int insertSorted(long[] run, int runSize, int slot, BitSet duplicates) {
        if (arrivalNumbersPlusOne[slot] == 0 || duplicates.get(arrivalNumbersPlusOne[slot] - 1)) {
            return runSize;
        }
        int index = runSize;
        while (index > 0 && sortsAfterSlot(run, index - 1, slot)) {
            System.arraycopy(run, (index - 1) * keyWords, run, index * keyWords, keyWords);
            index--;
        }
        System.arraycopy(slots, slot * keyWords, run, index * keyWords, keyWords);
        return runSize + 1;
    }

    /** Whether the key with this index in the run sorts after the key in the slot. */
    private boolean sortsAfterSlot(long[] run, int index, int slot) {
        return SortedRuns.compare(run, index * keyWords, slots, slot * keyWords, keyWords) > 0;
    }
}
