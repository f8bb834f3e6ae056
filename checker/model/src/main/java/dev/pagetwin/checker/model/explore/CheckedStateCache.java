package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.Fingerprint;

/**
 * A cache of states already compared with the specification, with their canonical keys. Most steps reach a cached state
 * and skip both comparison and canonicalisation. Lookup uses a 128-bit hash of the full state, including the
 * implementation's. The engine's visited set cannot replace this: its keys determine the implementation's state only
 * after a comparison.
 *
 * <p>All workers share one table without locking. An entry's first word is XORed with its key, so a torn entry matches
 * nothing. Writes during a resize may be lost, which only costs another comparison.
 */
final class CheckedStateCache {
    private static final int MIN = 1 << 14;

    /** Words per cache entry. */
    private static final int WORDS = 4;

    private final Table shared;
    private long[] entries;
    private int at;
    private int added;
    private long hi;
    private long lo;

    /** The shared table and its maximum capacity. */
    private static final class Table {
        private final int most;
        private volatile long[] entries;

        private Table(int max) {
            this.most = max;
            this.entries = new long[WORDS * Math.min(MIN, max)];
        }

        private synchronized void grow(long[] from) {
            if (from != entries || from.length / WORDS == most) {
                return;
            }
            long[] grown = new long[2 * from.length];
            for (int i = 0; i < from.length; i += WORDS) {
                System.arraycopy(from, i, grown, freed(grown, place(grown, from[i + 1])), WORDS);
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

    /** The first of an entry's two adjacent candidate slots. */
    private static int place(long[] entries, long word) {
        return WORDS * ((int) word & entries.length / WORDS - 1);
    }

    /** Frees a slot by moving its entry to the adjacent one, evicting the older entry. Returns {@code at}. */
    private static int freed(long[] entries, int at) {
        if (entries[at + 1] != 0) {
            System.arraycopy(entries, at, entries, at ^ WORDS, WORDS);
        }
        return at;
    }

    /** Looks a state up; if it is there, {@link #hi} and {@link #lo} are its key. */
    boolean has(Fingerprint state) {
        entries = shared.entries;
        at = place(entries, state.lo());
        return isAt(at, state) || isAt(at ^ WORDS, state);
    }

    private boolean isAt(int place, Fingerprint state) {
        hi = entries[place + 2];
        lo = entries[place + 3];
        return (entries[place] ^ mixed()) == state.hi() && entries[place + 1] == state.lo();
    }

    private long mixed() {
        return hi ^ Long.rotateLeft(lo, 32);
    }

    long hi() {
        return hi;
    }

    long lo() {
        return lo;
    }

    /** Remembers the state that was looked up last. */
    void add(Fingerprint state, long keyHi, long keyLo) {
        hi = keyHi;
        lo = keyLo;
        freed(entries, at);
        entries[at] = state.hi() ^ mixed();
        entries[at + 1] = state.lo();
        entries[at + 2] = hi;
        entries[at + 3] = lo;
        if (++added > entries.length / WORDS / 4) {
            shared.grow(entries);
            added = 0;
        }
    }
}
