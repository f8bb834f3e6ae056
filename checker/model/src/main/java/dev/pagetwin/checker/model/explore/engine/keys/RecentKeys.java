package dev.pagetwin.checker.model.explore.engine.keys;

import java.util.Arrays;

/**
 * A small direct-mapped cache with which a thread drops most duplicate successors before it copies them. Zero marks an
 * empty slot, so a zero key is never found.
 */
public final class RecentKeys {
    /** Must be a power of two. */
    private static final int SLOTS = 1 << 13;

    private final long[] slots;

    public RecentKeys(int keyWords) {
        this.slots = new long[SLOTS * keyWords];
    }

    public void clear() {
        Arrays.fill(slots, 0);
    }

    /** Returns false if the cache held the key already. */
    public boolean add(long hash, long key) {
        int slot = slotOf(hash);
        if (slots[slot] == key && key != 0) {
            return false;
        }
        slots[slot] = key;
        return true;
    }

    public boolean add(long hash, long hi, long lo) {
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
