package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.Fingerprint;

/**
 * Remembers the states in which an exhaustive search has already compared the implementation with the specification.
 * Most steps reach such a state, and can skip the comparison.
 *
 * <p>A state is looked up by its {@link Fingerprint}, a 128-bit hash of the whole state. The cache answers with the
 * state's <em>key</em>, which the search engine needs and which is slow to compute. The key is another 128-bit hash. It
 * is the same for all states that differ only in the numbering of processes, frames and swap slots.
 *
 * <p>The engine has a set of the keys that it has visited, but that set cannot replace this cache. A key is computed
 * mostly from the specification's state, so an implementation that has gone wrong could have the key of a visited
 * state.
 *
 * <p>Each worker thread has its own instance of this class. All instances share one hash table, without locking. An
 * entry may get lost at any time, which only costs another comparison.
 */
final class CheckedStateCache {
    private static final int INITIAL_ENTRIES = 1 << 14;

    // The table is an array of longs. An entry takes four of them: a state's fingerprint, and its key.
    private static final int ENTRY_WORDS = 4;
    private static final int FINGERPRINT_HI = 0;
    private static final int FINGERPRINT_LO = 1;
    private static final int KEY_HI = 2;
    private static final int KEY_LO = 3;

    /** A worker doubles the table once it has added more states than the capacity divided by this. */
    private static final int GROWTH_DIVISOR = 4;

    private final SharedTable shared;

    /** The shared table's array, as of this worker's last lookup. */
    private long[] table;

    /** The {@link #homeOf home} of the state that was looked up last. */
    private int lastHome;

    private int addedSinceGrowth;

    // The key that was found or added last. These fields save the allocation of a result object.
    private long keyHi;
    private long keyLo;

    /** @param maxEntries the maximum number of 32-byte entries: a power of two, at least 2 */
    CheckedStateCache(int maxEntries) {
        this(new SharedTable(maxEntries));
    }

    private CheckedStateCache(SharedTable shared) {
        this.shared = shared;
        this.table = shared.table;
    }

    /** A handle on the same cache for another thread. */
    CheckedStateCache forAnotherWorker() {
        return new CheckedStateCache(shared);
    }

    /** Looks a state up; if it is there, {@link #keyHi()} and {@link #keyLo()} then give its key. */
    boolean lookUp(Fingerprint state) {
        table = shared.table;
        lastHome = homeOf(table, state.lo());
        return readKeyAndMatch(lastHome, state) || readKeyAndMatch(neighbourOf(lastHome), state);
    }

    long keyHi() {
        return keyHi;
    }

    long keyLo() {
        return keyLo;
    }

    /** Adds a state with its key. The last call of {@link #lookUp} must have been for this state. */
    void add(Fingerprint state, long newKeyHi, long newKeyLo) {
        keyHi = newKeyHi;
        keyLo = newKeyLo;
        moveToNeighbour(table, lastHome);
        table[lastHome + FINGERPRINT_HI] = state.hi() ^ keyChecksum();
        table[lastHome + FINGERPRINT_LO] = state.lo();
        table[lastHome + KEY_HI] = keyHi;
        table[lastHome + KEY_LO] = keyLo;
        addedSinceGrowth++;
        if (addedSinceGrowth > capacityOf(table) / GROWTH_DIVISOR) {
            shared.grow(table);
            addedSinceGrowth = 0;
        }
    }

    /** Reads the key of the entry at an offset, and returns whether that entry is for this state. */
    private boolean readKeyAndMatch(int offset, Fingerprint state) {
        keyHi = table[offset + KEY_HI];
        keyLo = table[offset + KEY_LO];
        long fingerprintHi = table[offset + FINGERPRINT_HI] ^ keyChecksum();
        return fingerprintHi == state.hi() && table[offset + FINGERPRINT_LO] == state.lo();
    }

    /**
     * An entry stores its fingerprint XORed with this checksum of its key. Two threads may write one entry at once, and
     * leave the fingerprint of one state with the key of another. Thanks to the XOR, such an entry matches no state.
     */
    private long keyChecksum() {
        return keyHi ^ Long.rotateLeft(keyLo, 32);
    }

    /** The offset at which a state is added: its <em>home</em>. A later state with the same home pushes it aside. */
    private static int homeOf(long[] table, long fingerprintLo) {
        return ENTRY_WORDS * ((int) fingerprintLo & (capacityOf(table) - 1));
    }

    /** The offset to which an entry is pushed aside. The neighbours are the offsets 0 and 4, 8 and 12, and so on. */
    private static int neighbourOf(int offset) {
        return offset ^ ENTRY_WORDS;
    }

    /** Makes room at an offset. If there is an entry, it overwrites its neighbour. */
    private static void moveToNeighbour(long[] table, int offset) {
        boolean isOccupied = table[offset + FINGERPRINT_LO] != 0;
        if (isOccupied) {
            System.arraycopy(table, offset, table, neighbourOf(offset), ENTRY_WORDS);
        }
    }

    private static int capacityOf(long[] table) {
        return table.length / ENTRY_WORDS;
    }

    /** Holds the table of all workers, and replaces it when it grows. */
    private static final class SharedTable {
        private final int maxEntries;
        private volatile long[] table;

        private SharedTable(int maxEntries) {
            this.maxEntries = maxEntries;
            this.table = new long[ENTRY_WORDS * Math.min(INITIAL_ENTRIES, maxEntries)];
        }

        private synchronized void grow(long[] old) {
            // Do nothing if another worker has already grown the table, or if it has its maximum size.
            if (old != table || capacityOf(old) == maxEntries) {
                return;
            }
            long[] grown = new long[2 * old.length];
            for (int offset = 0; offset < old.length; offset += ENTRY_WORDS) {
                int home = homeOf(grown, old[offset + FINGERPRINT_LO]);
                moveToNeighbour(grown, home);
                System.arraycopy(old, offset, grown, home, ENTRY_WORDS);
            }
            table = grown;
        }
    }
}
