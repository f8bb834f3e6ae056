package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.guard.JavaLocks;
import dev.pagetwin.checker.design.guard.JavaLocks.Key;
import dev.pagetwin.checker.model.guard.LockOrderWords;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Saves and loads the lock orders of one instance of a design (the implementation under test), so that an exhaustive
 * search can return to an earlier state. As in lockdep, a lock order records that one lock was taken while other locks
 * were held.
 *
 * <p>A saved order cannot refer to the lock objects, since loading a state replaces them by copies. So it identifies
 * each lock by a hash of its field path, such as {@code buckets[3].lock}, which stays the same.
 */
final class DesignLocks {
    private static final int HASH_MULTIPLIER = 1_000_003;

    /** Cuts a hash down to the 62 bits that a saved state has for a lock's id. */
    private static final long ID_MASK = Long.MAX_VALUE >> 1;

    /**
     * A message says at which source line each lock was taken. A saved lock order has no source lines, so this text is
     * printed instead.
     */
    private static final String SOURCE_LINE_OF_LOADED_LOCKS = "an earlier step";

    private final LockPaths lockPaths;

    /** Watches the design take and release locks, and records the lock orders in its {@code rules()}. */
    private final JavaLocks tracker;

    /** @param classes the user's classes. Their static fields and their {@code Class} objects can be locks too */
    DesignLocks(Object design, List<Class<?>> classes) {
        this.lockPaths = new LockPaths(design, classes);
        this.tracker = new JavaLocks(lockPaths::describe, lockPaths::identityOf);
    }

    JavaLocks tracker() {
        return tracker;
    }

    /**
     * Returns the design's saved state with the lock orders appended. If the design no longer refers to a lock, the
     * orders of that lock are dropped.
     */
    long[] save(long[] designState) {
        // Without any lock order, skip the walk over the design's fields.
        boolean hasLockOrders = !tracker.rules().orders().isEmpty();
        Map<Key, String> paths = hasLockOrders ? lockPaths.findAll() : Map.of();
        // The cast is safe, since JavaLocks records every lock as a Key.
        return LockOrderWords.append(designState, tracker.rules(), lock -> idOf((Key) lock, paths));
    }

    /** The id of a lock in a saved state; null if the lock has no path. */
    private static @Nullable Long idOf(Key lock, Map<Key, String> paths) {
        String path = paths.get(lock);
        return path == null ? null : Long.valueOf(savedId(lock, path));
    }

    /** Loads the lock orders from a result of {@link #save}. The design's fields must already have been loaded. */
    void load(long[] savedState) {
        lockPaths.clearCache();
        Map<Long, Key> byId = new HashMap<>();
        LockOrderWords.load(savedState, tracker.rules(), id -> lockOf(id, byId), SOURCE_LINE_OF_LOADED_LOCKS);
    }

    /**
     * Finds the lock that has a saved id.
     *
     * @param byId a cache, filled on first use
     */
    private Object lockOf(long id, Map<Long, Key> byId) {
        if (byId.isEmpty()) {
            lockPaths.findAll().forEach((lock, path) -> byId.put(savedId(lock, path), lock));
        }
        // A design that has its own load method may not have restored the lock. Use a dummy lock in that case.
        return byId.computeIfAbsent(id, unknown -> Key.explicit(new Object()));
    }

    /** The id of a lock in a saved state: a hash of its path, and of whether it is a monitor. */
    private static long savedId(Key lock, String path) {
        long hash = Boolean.hashCode(lock.monitor());
        for (char letter : path.toCharArray()) {
            hash = hash * HASH_MULTIPLIER + letter;
        }
        return hash & ID_MASK;
    }
}
