package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.Fingerprint;

/**
 * Remembers the states in which the implementation was already compared. It maps a state's quick, exact
 * {@link Fingerprint} to the engine's key, which is slow to compute with symmetry reduction. The engine's visited keys
 * cannot replace it: a key comes mostly from the specification's state, so a wrong implementation could have a visited
 * key. Each thread has its own instance, and all share one table without locking. A lost entry only costs another
 * comparison.
 */
final class CheckedStateCache {
    private static final int INITIAL_ENTRIES = 1 << 14;

    // The table is an array of longs. An entry takes four of them: a state's fingerprint, and its key.
    private static final int ENTRY_WORDS = 4;
    private static final int FINGERPRINT_HI = 0;
    private static final int FINGERPRINT_LO = 1;
    private static final int KEY_HI = 2;
    private static final int KEY_LO = 3;

    private final SharedTable shared;

    /** The shared table's array, as of this worker's last lookup. */
    private long[] table;

    /** How many states this worker has added since it last asked the table to grow. */
    private int addedSinceGrowth;

    // The result of lookUp or add. Returning the two halves in an object would cost an allocation in every step.
    private long lastKeyHi;
    private long lastKeyLo;

    /** @param maxEntries the maximum number of 32-byte entries: a power of two, at least 2 */
    CheckedStateCache(int maxEntries) {
        this(new SharedTable(maxEntries));
    }

    private CheckedStateCache(SharedTable shared) {
        this.shared = shared;
        this.table = shared.table;
    }

    CheckedStateCache forAnotherWorker() {
        return new CheckedStateCache(shared);
    }

    /** After a hit, {@link #lastKeyHi()} and {@link #lastKeyLo()} give the key. */
    boolean lookUp(Fingerprint state) {
        table = shared.table;
        int home = homeOf(table, state.lo());
        return tryEntry(home, state) || tryEntry(neighbourOf(home), state);
    }

    private boolean tryEntry(int offset, Fingerprint state) {
        lastKeyHi = table[offset + KEY_HI];
        lastKeyLo = table[offset + KEY_LO];
        long fingerprintHi = table[offset + FINGERPRINT_HI] ^ checksum(lastKeyHi, lastKeyLo);
        return fingerprintHi == state.hi() && table[offset + FINGERPRINT_LO] == state.lo();
    }

    long lastKeyHi() {
        return lastKeyHi;
    }

    long lastKeyLo() {
        return lastKeyLo;
    }

    /** For a state that {@link #lookUp} has not found. Its key becomes the last key. */
    void add(Fingerprint state, long newKeyHi, long newKeyLo) {
        lastKeyHi = newKeyHi;
        lastKeyLo = newKeyLo;
        int home = homeOf(table, state.lo());
        moveToNeighbour(table, home);
        table[home + FINGERPRINT_HI] = state.hi() ^ checksum(newKeyHi, newKeyLo);
        table[home + FINGERPRINT_LO] = state.lo();
        table[home + KEY_HI] = newKeyHi;
        table[home + KEY_LO] = newKeyLo;
        addedSinceGrowth++;
        boolean hasFilledQuarterOfTable = addedSinceGrowth > capacityOf(table) / 4;
        if (hasFilledQuarterOfTable) {
            shared.grow(table);
            addedSinceGrowth = 0;
        }
    }

    /**
     * An entry's fingerprint is XORed with this. Two threads may leave one state's fingerprint with another's key, and
     * such an entry then matches no state.
     */
    private static long checksum(long keyHi, long keyLo) {
        return keyHi ^ Long.rotateLeft(keyLo, 32);
    }

    private static int homeOf(long[] table, long fingerprintLo) {
        return ENTRY_WORDS * ((int) fingerprintLo & (capacityOf(table) - 1));
    }

    /** Where an entry is pushed aside to. The neighbours are the offsets 0 and 4, 8 and 12, and so on. */
    private static int neighbourOf(int offset) {
        return offset ^ ENTRY_WORDS;
    }

    /** The old neighbour is lost. */
    private static void moveToNeighbour(long[] table, int offset) {
        boolean isOccupied = table[offset + FINGERPRINT_LO] != 0;
        if (isOccupied) {
            System.arraycopy(table, offset, table, neighbourOf(offset), ENTRY_WORDS);
        }
    }

    private static int capacityOf(long[] table) {
        return table.length / ENTRY_WORDS;
    }

    private static final class SharedTable {
        private final int maxEntries;
        private volatile long[] table;

        private SharedTable(int maxEntries) {
            this.maxEntries = maxEntries;
            this.table = new long[ENTRY_WORDS * Math.min(INITIAL_ENTRIES, maxEntries)];
        }

        private synchronized void grow(long[] old) {
            if (old != table || capacityOf(old) == maxEntries) {
                return;
            }
            long[] grown = new long[2 * old.length];
            // Empty entries are copied too. They all land at offset 0, where they cost at most the first two entries.
            for (int offset = 0; offset < old.length; offset += ENTRY_WORDS) {
                int home = homeOf(grown, old[offset + FINGERPRINT_LO]);
                moveToNeighbour(grown, home);
                System.arraycopy(old, offset, grown, home, ENTRY_WORDS);
            }
            table = grown;
        }
    }
}
