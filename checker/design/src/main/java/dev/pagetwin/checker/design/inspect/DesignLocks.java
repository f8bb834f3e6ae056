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

/**
 * Identifies the locks of one instance of a design by the field paths that lead to them, such as
 * {@code buckets[3].lock}.
 *
 * <p>The paths serve two purposes. They name a lock in a message. They also let an exhaustive search save and load the
 * lock orders seen so far. As in lockdep, a lock order records that one lock was taken while other locks were held. A
 * saved order cannot refer to the lock objects, since loading a state replaces them by copies. So it refers to their
 * paths, which stay the same.
 *
 * <p>A lock is represented by a {@link Key}: an object, and a flag that tells whether the object's monitor
 * ({@code synchronized}) is meant, or the object itself as a {@code Lock}.
 */
final class DesignLocks {
    private static final int HASH_MULTIPLIER = 1_000_003;

    /** Cuts a hash down to the 62 bits that a saved state has for a lock's id. */
    private static final long ID_MASK = Long.MAX_VALUE >> 1;

    /**
     * A message says at which source line each lock was taken. A saved lock order has no source lines, so this text is
     * printed instead.
     */
    private static final String PLACE_OF_LOADED_LOCKS = "an earlier step";

    private final Object design;
    private final List<Class<?>> classes;

    /** Watches the design take and release locks, and records the lock orders in its {@code rules()}. */
    private final JavaLocks locks;

    /** Maps each read-write lock, read lock and write lock to its synchronizer. A cache for {@link #wholeLock}. */
    private final Map<Object, Object> synchronizerByLock = new IdentityHashMap<>();

    /** @param classes the user's classes. Their static fields and their {@code Class} objects can be locks too */
    @SuppressWarnings("nullness:methodref.receiver.bound") // see the comment below
    DesignLocks(Object design, List<Class<?>> classes) {
        this.design = design;
        this.classes = classes;
        // JavaLocks only stores the two method references. It does not call them until this constructor has returned.
        this.locks = new JavaLocks(this::describe, this::wholeLock);
    }

    JavaLocks locks() {
        return locks;
    }

    /**
     * Returns the object that identifies a lock. For most locks that is the lock itself. But a read-write lock, its
     * {@code readLock()} and its {@code writeLock()} are three objects that must count as one lock. For these, the
     * result is their common <em>synchronizer</em>, the JDK's internal object that holds the lock's state. The JDK has
     * no getter for the synchronizer. So this method serialises the lock, and looks at each object that is written.
     */
    private Object wholeLock(Object lock) {
        if (!ReadWriteLockSerializer.covers(lock.getClass())) {
            return lock;
        }
        return synchronizerByLock.computeIfAbsent(lock, unused -> {
            List<Object> parts = new ArrayList<>();
            JdkInternals.serialize(lock, parts::add);
            return parts.stream()
                    .filter(AbstractOwnableSynchronizer.class::isInstance)
                    .findFirst()
                    .orElse(lock);
        });
    }

    private String describe(Key lock) {
        String path = findLockPaths().get(lock);
        return path == null ? "a lock of type " + lock.object().getClass().getSimpleName() : path;
    }

    /** Finds the path of every possible lock. Each object that the design refers to may be a lock and a monitor. */
    private Map<Key, String> findLockPaths() {
        Map<Key, String> paths = new HashMap<>();
        addPath(paths, "this", design);
        List<Field> fields = new ArrayList<>(ReflectedClasses.fields(design.getClass()));
        for (Class<?> type : classes) {
            addPath(paths, type.getSimpleName() + ".class", type);
            fields.addAll(ReflectedClasses.staticFields(type));
        }
        fields.forEach(field -> FieldPaths.walk(design, field, (path, object) -> addPath(paths, path.text(), object)));
        return paths;
    }

    /** Records the first path to an object. Returns true, so that the walk goes on into the object. */
    private boolean addPath(Map<Key, String> paths, String path, Object object) {
        paths.putIfAbsent(new Key(wholeLock(object), /* monitor= */ false), path);
        paths.putIfAbsent(new Key(object, /* monitor= */ true), path);
        return true;
    }

    /**
     * Returns the design's saved state with the lock orders appended. If the design no longer refers to a lock, the
     * orders of that lock are dropped.
     */
    long[] save(long[] designState) {
        // Without any lock order, skip the walk over the design's fields.
        boolean hasLockOrders = !locks.rules().orders().isEmpty();
        Map<Key, String> paths = hasLockOrders ? findLockPaths() : Map.of();
        // The lambda gives the id of a lock, or null if the lock has no path.
        return LockOrderWords.append(designState, locks.rules(), lock -> {
            // The cast is safe, since JavaLocks records every lock as a Key.
            Key key = (Key) lock;
            String path = paths.get(key);
            return path == null ? null : Long.valueOf(savedId(key, path));
        });
    }

    /** Loads the lock orders from a result of {@link #save}. The design's fields must already have been loaded. */
    void load(long[] savedState) {
        synchronizerByLock.clear();
        Map<Long, Key> byId = new HashMap<>();
        LockOrderWords.load(savedState, locks.rules(), id -> lockOf(id, byId), PLACE_OF_LOADED_LOCKS);
    }

    /**
     * Finds the lock that has a saved id.
     *
     * @param byId a cache, filled on first use
     */
    private Object lockOf(long id, Map<Long, Key> byId) {
        if (byId.isEmpty()) {
            findLockPaths().forEach((lock, path) -> byId.put(savedId(lock, path), lock));
        }
        // A design that has its own load method may not have restored the lock. Use a dummy lock in that case.
        return byId.computeIfAbsent(id, unknown -> new Key(new Object(), /* monitor= */ false));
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
