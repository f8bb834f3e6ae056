package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.guard.JavaLocks;
import dev.pagetwin.checker.design.guard.JavaLocks.Key;
import dev.pagetwin.checker.model.guard.LockOrderWords;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Saves and loads a design's lock orders. A load replaces the lock objects by copies, so a saved order identifies a
 * lock by a hash of its field path, such as {@code buckets[3].lock}.
 */
final class DesignLocks {
    private static final int HASH_MULTIPLIER = 1_000_003;

    /** Cuts a hash down to the 62 bits that a saved state has for a lock's id. */
    private static final long ID_MASK = Long.MAX_VALUE >> 1;

    /** A saved lock order has no source lines, so messages print this instead. */
    private static final String SOURCE_LINE_OF_LOADED_LOCKS = "an earlier step";

    private final LockPaths lockPaths;

    private final JavaLocks tracker;

    /** @param classes the user's classes. Their static fields and their {@code Class} objects can be locks too */
    DesignLocks(Object design, List<Class<?>> classes) {
        this.lockPaths = new LockPaths(design, classes);
        this.tracker = new JavaLocks(lockPaths::describe, lockPaths::identityOf);
    }

    JavaLocks tracker() {
        return tracker;
    }

    /** Appends the lock orders, except those of locks to which the design no longer refers. */
    long[] save(long[] designState) {
        boolean hasLockOrders = !tracker.rules().orders().isEmpty();
        Map<Key, String> paths = hasLockOrders ? lockPaths.findAll() : Map.of();
        // The cast is safe, since JavaLocks records every lock as a Key.
        return LockOrderWords.append(designState, tracker.rules(), lock -> idOf((Key) lock, paths));
    }

    private static @Nullable Long idOf(Key lock, Map<Key, String> paths) {
        String path = paths.get(lock);
        return path == null ? null : Long.valueOf(savedId(lock, path));
    }

    /** The design's fields must already have been loaded. */
    void load(long[] savedState) {
        lockPaths.clearCache();
        Map<Long, Key> byId = new HashMap<>();
        LockOrderWords.load(savedState, tracker.rules(), id -> lockOf(id, byId), SOURCE_LINE_OF_LOADED_LOCKS);
    }

    private Object lockOf(long id, Map<Long, Key> byId) {
        if (byId.isEmpty()) {
            lockPaths.findAll().forEach((lock, path) -> byId.put(savedId(lock, path), lock));
        }
        // A design's own load method may not have restored the lock, so use a dummy.
        return byId.computeIfAbsent(id, unknown -> Key.explicit(new Object()));
    }

    private static long savedId(Key lock, String path) {
        long hash = Boolean.hashCode(lock.monitor());
        for (char letter : path.toCharArray()) {
            hash = hash * HASH_MULTIPLIER + letter;
        }
        return hash & ID_MASK;
    }
}
