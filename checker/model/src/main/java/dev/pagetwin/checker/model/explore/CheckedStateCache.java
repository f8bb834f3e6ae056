package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.Fingerprint;

/**
 * Remembers the states in which an exhaustive search has already compared the implementation with the specification.
 * Most steps reach such a state, and can skip the comparison. A search of the specification alone uses the cache only
 * to avoid computing keys again.
 *
 * <p>The cache is a map from one 128-bit hash of a state to another:
 *
 * <ul>
 *   <li>The {@link Fingerprint} is what is looked up. It is a quick hash of the exact state.
 *   <li>The <em>key</em> is the answer. The search engine needs it to recognise states that it has visited. It is slow
 *       to compute, because it must not depend on the numbering of processes, frames and swap slots.
 * </ul>
 *
 * <p>So two states that differ only in using frame 0 or frame 1 have different fingerprints, but the same key. That
 * holds only with symmetry reduction. Without it, the key is the fingerprint.
 *
 * <p>The engine's set of visited keys cannot replace this cache. A key is computed mostly from the specification's
 * state, so an implementation that has gone wrong could have the key of a visited state.
 *
 * <p>Each worker thread has its own instance of this class. All instances share one hash table, without locking. A
 * state can be in two places of that table: at its {@link #homeOf home}, or in the {@link #neighbourOf neighbour} of
 * its home. An entry may get lost at any time, which only costs another comparison.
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

    /** A handle on the same cache for another thread. */
    CheckedStateCache forAnotherWorker() {
        return new CheckedStateCache(shared);
    }

    /** Looks a state up; if it is there, {@link #lastKeyHi()} and {@link #lastKeyLo()} then give its key. */
    boolean lookUp(Fingerprint state) {
        table = shared.table;
        int home = homeOf(table, state.lo());
        return tryEntry(home, state) || tryEntry(neighbourOf(home), state);
    }

    /** Reads the entry at an offset, and returns whether it is for this state. If so, its key is now the last key. */
    private boolean tryEntry(int offset, Fingerprint state) {
        lastKeyHi = table[offset + KEY_HI];
        lastKeyLo = table[offset + KEY_LO];
        long fingerprintHi = table[offset + FINGERPRINT_HI] ^ checksum(lastKeyHi, lastKeyLo);
        return fingerprintHi == state.hi() && table[offset + FINGERPRINT_LO] == state.lo();
    }

    /** The upper half of the key that was found or added last. */
    long lastKeyHi() {
        return lastKeyHi;
    }

    /** The lower half of the key that was found or added last. */
    long lastKeyLo() {
        return lastKeyLo;
    }

    /**
     * Adds a state that {@link #lookUp} has not found. {@link #lastKeyHi()} and {@link #lastKeyLo()} then give its key.
     */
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
     * An entry stores its fingerprint XORed with this checksum of its key. Two threads may write one entry at once, and
     * leave the fingerprint of one state with the key of another. Thanks to the XOR, such an entry matches no state.
     */
    private static long checksum(long keyHi, long keyLo) {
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

    /** Makes room at an offset, by moving its entry to the neighbouring place. The old neighbour is lost. */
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
