package dev.pagetwin.checker.model.explore.engine;

import java.util.BitSet;

/**
 * Finds the duplicates among one level's new keys, and numbers the keys from 0 by arrival. It is an open-addressing
 * table whose slots are almost in the order of {@link SortedRuns}. So looking up a whole run, or turning the table into
 * one, is one sequential pass over memory.
 */
final class ArrivedKeys {
    private static final int FREE = 0;

    private static final int MIN_CAPACITY = 64;

    /** The most keys for which the table is sized in advance. */
    private static final int MAX_EXPECTED = 1 << 24;

    /** The length of the largest array that the JVM allocates. */
    private static final int MAX_WORDS = Integer.MAX_VALUE - 8;

    /** The length of a key in longs: 1 or 2. */
    private final int keyWords;

    private int capacity;

    private long[] slots;

    /** Plus 1, so that all slots of a new array are {@link #FREE}. */
    private int[] arrivalNumbersPlusOne;

    private int size;

    ArrivedKeys(int keyWords, int expected) {
        this.keyWords = keyWords;
        this.capacity = Math.max(MIN_CAPACITY, Integer.highestOneBit(Math.min(expected, MAX_EXPECTED)) << 1);
        this.slots = new long[capacity * keyWords];
        this.arrivalNumbersPlusOne = new int[capacity];
    }

    int size() {
        return size;
    }

    boolean add(long[] keys, int offset, long hash) {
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

    /** A free slot has the key zero, so for any other key there is no need to read a second array. */
    private boolean isOccupiedFast(int slot) {
        boolean hasNonZeroKey = keyWords == 1 ? slots[slot] != 0 : (slots[2 * slot] | slots[2 * slot + 1]) != 0;
        return hasNonZeroKey || isOccupied(slot);
    }

    /** The slot at which probing starts: the low 32 bits of the hash, scaled to the capacity. */
    private int homeSlot(long hash) {
        // This is hash * capacity / 2^32.
        return (int) ((Integer.toUnsignedLong((int) hash) * capacity) >>> Integer.SIZE);
    }

    private int findSlot(long[] keys, int offset, long hash) {
        return keyWords == 1 ? findSlot(keys[offset], hash) : findSlot(keys[offset], keys[offset + 1], hash);
    }

    private int findSlot(long key, long hash) {
        int slot = homeSlot(hash);
        while (slots[slot] != key && isOccupiedFast(slot)) {
            slot = slotAfter(slot);
        }
        return slot;
    }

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

    private void grow() {
        long wanted = 2L * capacity;
        if (wanted * keyWords > MAX_WORDS) {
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

    BitSet arrivalsFoundIn(long[][] runs) {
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

    long[] sortedRunWithout(BitSet excluded) {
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

    /** Whether probing for this slot's key wrapped around the end of the table. */
    private boolean isWrapped(int slot) {
        return homeSlot(KeyHash.ofKeyAt(slots, slot * keyWords, keyWords)) > slot;
    }
}
