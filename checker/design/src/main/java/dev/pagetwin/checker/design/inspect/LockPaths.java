package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.guard.JavaLocks.Key;
import dev.pagetwin.checker.design.inspect.copy.ReadWriteLockSerializer;
import dev.pagetwin.checker.design.inspect.graph.JdkInternals;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.AbstractOwnableSynchronizer;

/**
 * Names the locks of one instance of a design (the implementation under test) by the field paths that lead to them,
 * such as {@code buckets[3].lock}. Any object may serve as two locks: as an explicit {@code Lock}, and as the monitor
 * of {@code synchronized}. A {@link Key} says which of the two is meant.
 */
final class LockPaths {
    private final Object design;
    private final List<Class<?>> classes;

    /** A cache for {@link #identityOf}. */
    private final Map<Object, Object> synchronizerByLock = new IdentityHashMap<>();

    /** @param classes the user's classes. Their static fields and their {@code Class} objects can be locks too */
    LockPaths(Object design, List<Class<?>> classes) {
        this.design = design;
        this.classes = classes;
    }

    /** The name of a lock for a message. */
    String describe(Key lock) {
        String path = findAll().get(lock);
        return path == null ? "a lock of type " + lock.object().getClass().getSimpleName() : path;
    }

    /** Finds the path of everything that the design could use as a lock. */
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
                return true; // go on into the object
            });
        }
        return paths;
    }

    private void addFirstPath(Map<Key, String> paths, String path, Object object) {
        paths.putIfAbsent(Key.explicit(identityOf(object)), path);
        paths.putIfAbsent(Key.monitorOf(object), path);
    }

    /**
     * Returns the object that identifies an explicit lock. For most locks that is the lock itself. But a read-write
     * lock, its {@code readLock()} and its {@code writeLock()} are three objects that must count as one lock. For
     * these, the result is their common <em>synchronizer</em>, the JDK's internal object that holds the lock's state.
     */
    Object identityOf(Object lock) {
        if (!ReadWriteLockSerializer.covers(lock.getClass())) {
            return lock;
        }
        return synchronizerByLock.computeIfAbsent(lock, LockPaths::findSynchronizer);
    }

    /** The JDK has no getter for the synchronizer. So this serialises the lock, and looks at each object written. */
    private static Object findSynchronizer(Object lock) {
        List<Object> parts = new ArrayList<>();
        JdkInternals.serialize(lock, parts::add);
        return parts.stream()
                .filter(AbstractOwnableSynchronizer.class::isInstance)
                .findFirst()
                .orElse(lock);
    }

    /** Forgets the lock objects seen so far. Called when loading a state has replaced them by copies. */
    void clearCache() {
        synchronizerByLock.clear();
    }
}
