package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.Fingerprint;

/**
 * Remembers the states in which an exhaustive search has already compared the implementation with the specification.
 * The cache maps one 128-bit hash of a state to another:
 *
 * <ul>
 *   <li>The {@link Fingerprint} is the hash of the full state, including the implementation's part.
 *   <li>The <em>key</em> is the hash after symmetry reduction, which renumbers processes, frames and swap slots in a
 *       standard order. The search engine visits one state for each key.
 * </ul>
 *
 * <p>Most steps reach a cached state, and so skip both the comparison and the symmetry reduction. The engine's set of
 * visited keys cannot replace this cache. A key is computed mostly from the specification's state, so an implementation
 * that has gone wrong could have the key of a visited state.
 *
 * <p>The table is two-way set-associative: its entries form pairs. A fingerprint selects a <em>preferred</em> entry,
 * and the state is either there or in the other entry of the pair, the <em>neighbour</em>.
 *
 * <p>All worker threads share one table without locking, each through its own instance of this class. So two threads
 * may write one entry at once, and leave the fingerprint of one state with the key of another. To detect that, an entry
 * stores the upper half of the fingerprint XORed with a checksum of the key. A mixed entry then matches no state.
 * Writes during a resize may be lost, which only costs another comparison.
 */
final class CheckedStateCache {
    private static final int INITIAL_ENTRIES = 1 << 14;

    /** Words per cache entry. */
    private static final int ENTRY_WORDS = 4;

    // The words of an entry: the two halves of the state's fingerprint, and the two halves of its key.
    private static final int STATE_HI = 0;
    private static final int STATE_LO = 1;
    private static final int KEY_HI = 2;
    private static final int KEY_LO = 3;

    /** A worker doubles the table once it has added more states than the capacity divided by this. */
    private static final int GROWTH_DIVISOR = 4;

    private final Table shared;

    /** The shared table's array, as of this worker's last lookup. */
    private long[] entries;

    /** The offset of the preferred entry for the state that was looked up last. */
    private int lastOffset;

    private int addedSinceGrowth;
    // The two halves of the key that was found or added last.
    private long keyHi;
    private long keyLo;

    /** The shared table and its maximum capacity. */
    private static final class Table {
        private final int maxEntries;
        private volatile long[] entries;

        private Table(int max) {
            this.maxEntries = max;
            this.entries = new long[ENTRY_WORDS * Math.min(INITIAL_ENTRIES, max)];
        }

        private synchronized void grow(long[] old) {
            // Do nothing if another worker has already grown the table, or if it has its maximum size.
            if (old != entries || old.length / ENTRY_WORDS == maxEntries) {
                return;
            }
            long[] grown = new long[2 * old.length];
            for (int i = 0; i < old.length; i += ENTRY_WORDS) {
                int offset = offsetOf(grown, old[i + STATE_LO]);
                moveToNeighbour(grown, offset);
                System.arraycopy(old, i, grown, offset, ENTRY_WORDS);
            }
            entries = grown;
        }
    }

    /** @param max the maximum number of 32-byte entries: a power of two, at least 2 */
    CheckedStateCache(int max) {
        this(new Table(max));
    }

    private CheckedStateCache(Table shared) {
        this.shared = shared;
        this.entries = shared.entries;
    }

    /** A handle on the same cache for another thread. */
    CheckedStateCache forAnotherWorker() {
        return new CheckedStateCache(shared);
    }

    /** The offset of the preferred entry for a state, given the lower half of its fingerprint. */
    private static int offsetOf(long[] entries, long fingerprintLo) {
        int capacity = entries.length / ENTRY_WORDS;
        return ENTRY_WORDS * ((int) fingerprintLo & (capacity - 1));
    }

    /** Makes room at an offset. If there is an entry, it overwrites its neighbour. */
    private static void moveToNeighbour(long[] entries, int offset) {
        boolean isOccupied = entries[offset + STATE_LO] != 0;
        if (isOccupied) {
            System.arraycopy(entries, offset, entries, neighbourOf(offset), ENTRY_WORDS);
        }
    }

    /** The offset of the other entry of the same pair. The pairs are at the offsets 0 and 4, 8 and 12, and so on. */
    private static int neighbourOf(int offset) {
        return offset ^ ENTRY_WORDS;
    }

    /** Looks a state up; if it is there, {@link #keyHi} and {@link #keyLo} are its key. */
    boolean lookUp(Fingerprint state) {
        entries = shared.entries;
        lastOffset = offsetOf(entries, state.lo());
        return matches(lastOffset, state) || matches(neighbourOf(lastOffset), state);
    }

    /**
     * Whether the entry at an offset is for this state. Loads the entry's key into {@link #keyHi} and {@link #keyLo}.
     */
    private boolean matches(int offset, Fingerprint state) {
        keyHi = entries[offset + KEY_HI];
        keyLo = entries[offset + KEY_LO];
        return (entries[offset + STATE_HI] ^ keyChecksum()) == state.hi() && entries[offset + STATE_LO] == state.lo();
    }

    private long keyChecksum() {
        return keyHi ^ Long.rotateLeft(keyLo, 32);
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
        moveToNeighbour(entries, lastOffset);
        entries[lastOffset + STATE_HI] = state.hi() ^ keyChecksum();
        entries[lastOffset + STATE_LO] = state.lo();
        entries[lastOffset + KEY_HI] = keyHi;
        entries[lastOffset + KEY_LO] = keyLo;
        addedSinceGrowth++;
        int capacity = entries.length / ENTRY_WORDS;
        if (addedSinceGrowth > capacity / GROWTH_DIVISOR) {
            shared.grow(entries);
            addedSinceGrowth = 0;
        }
    }
}
