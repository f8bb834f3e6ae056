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

/** Names a design's locks by their field paths, such as {@code buckets[3].lock}. */
final class LockPaths {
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

    /** The JDK has no getter for the synchronizer, so this looks at each object that serialising the lock writes. */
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
