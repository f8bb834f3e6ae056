package dev.pagetwin.impl.arch.mte.store;

import dev.pagetwin.impl.Thresholds;
import java.util.function.LongPredicate;

/**
 * A store for saved tags. A record is the packed tags of one swapped-out page. Keys are non-negative, and adjacent
 * slots of one swap device have adjacent keys.
 *
 * <p>{@link #put}, {@link #getEvenFromFile} and {@link #prefetch} may sleep, so they may allocate and do I/O.
 * {@link #get} runs under the page table lock and {@link #remove} under the swap device lock. Neither may sleep or do
 * I/O, and {@code get} must not allocate. A design that saves at unmap calls {@code put} under the page table lock too.
 */
public interface SavedTagStore {
    /** Gives a new store the thresholds of its machine, in place of the real ones. */
    default void use(Thresholds thresholds) {}

    /** Saves a copy of the tags, replacing any older ones. On failure, returns false and changes nothing. */
    boolean put(long key, byte[] packed);

    /** Reads the saved tags; returns false if they are not in memory. Never sleeps or allocates. */
    boolean get(long key, byte[] packedOut);

    /** Reads the saved tags, with I/O if needed; returns false if there are none. */
    default boolean getEvenFromFile(long key, byte[] packedOut) {
        return get(key, packedOut);
    }

    /**
     * Prefetches saved tags before swap-in. {@link #get} must find them until {@link #endPrefetches}, or until they are
     * replaced.
     */
    default void prefetch(long key) {}

    /** Releases prefetched tags, except for {@code needed} keys. Returns the number that remain. */
    default int endPrefetches(LongPredicate needed) {
        return 0;
    }

    /** Frees the key's saved tags, if any. Never sleeps. */
    void remove(long key);

    void clear();

    int size();

    /** The number of nodes in the store's index. An empty store must have freed them all. */
    default int indexNodes() {
        return 0;
    }

    /** The number of records that take up space, by the allocator's account. Any beyond {@link #size} have leaked. */
    default int allocated() {
        return size();
    }
}
