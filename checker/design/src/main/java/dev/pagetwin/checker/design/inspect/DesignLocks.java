package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.guard.JavaLocks;
import dev.pagetwin.checker.design.guard.JavaLocks.Key;
import dev.pagetwin.checker.design.inspect.copy.ReadWriteLockSerializer;
import dev.pagetwin.checker.design.inspect.graph.JdkInternals;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.model.guard.LockOrderWords;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.AbstractOwnableSynchronizer;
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

    /** Names a design's locks by their field paths, such as {@code buckets[3].lock}. */
    private static final class LockPaths {
        private final Object design;
        private final List<Class<?>> classes;

        private final Map<Object, Object> synchronizerByLock = new IdentityHashMap<>();

        LockPaths(Object design, List<Class<?>> classes) {
            this.design = design;
            this.classes = classes;
        }

        String describe(Key lock) {
            String path = findAll().get(lock);
            return path == null ? "a lock of type " + lock.object().getClass().getSimpleName() : path;
        }

        Map<Key, String> findAll() {
            Map<Key, String> paths = new HashMap<>();
            addFirstPath(paths, "this", design);
            List<Field> fields = new ArrayList<>(ReflectedClasses.fields(design.getClass()));
            for (Class<?> type : classes) {
                addFirstPath(paths, type.getSimpleName() + ".class", type);
                fields.addAll(ReflectedClasses.staticFields(type));
            }
            for (Field field : fields) {
                FieldPaths.walk(design, field, (path, object) -> {
                    addFirstPath(paths, path.text(), object);
                    return true;
                });
            }
            return paths;
        }

        private void addFirstPath(Map<Key, String> paths, String path, Object object) {
            paths.putIfAbsent(Key.explicit(identityOf(object)), path);
            paths.putIfAbsent(Key.monitorOf(object), path);
        }

        /** A read-write lock and its two halves must count as one lock, so they give their common synchronizer. */
        Object identityOf(Object lock) {
            if (!ReadWriteLockSerializer.covers(lock.getClass())) {
                return lock;
            }
            return synchronizerByLock.computeIfAbsent(lock, LockPaths::findSynchronizer);
        }

        /**
         * The JDK has no getter for the synchronizer, so this looks at each object that serialising the lock writes.
         */
        private static Object findSynchronizer(Object lock) {
            List<Object> parts = new ArrayList<>();
            JdkInternals.serialize(lock, parts::add);
            return parts.stream()
                    .filter(AbstractOwnableSynchronizer.class::isInstance)
                    .findFirst()
                    .orElse(lock);
        }

        void clearCache() {
            synchronizerByLock.clear();
        }
    }
}
