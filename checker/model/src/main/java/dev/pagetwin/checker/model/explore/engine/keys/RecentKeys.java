package dev.pagetwin.checker.model.explore.engine.keys;

import java.util.Arrays;

/**
 * A small direct-mapped cache of the state keys that one thread has just produced. The thread uses it to drop most
 * duplicate successors before it copies them. The search would keep only the first copy of each anyway.
 *
 * <p>Zero marks an empty slot, so a zero key is never found in the cache.
 */
public final class RecentKeys {
    /** The number of keys in the cache; a power of two. */
    private static final int SLOTS = 1 << 13;

    private final long[] slots;

    /** Creates an empty cache for keys of 1 or 2 longs. */
    public RecentKeys(int keyWords) {
        this.slots = new long[SLOTS * keyWords];
    }

    /** Forgets all keys. */
    public void clear() {
        Arrays.fill(slots, 0);
    }

    /** Adds a key of one word. Returns false if the cache held it already. */
    public boolean add(long hash, long key) {
        int slot = slotOf(hash);
        if (slots[slot] == key && key != 0) {
            return false;
        }
        slots[slot] = key;
        return true;
    }

    /** Adds a key of two words. Returns false if the cache held it already. */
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
