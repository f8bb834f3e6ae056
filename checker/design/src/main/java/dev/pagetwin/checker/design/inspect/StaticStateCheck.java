package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ObjectHash;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import java.lang.reflect.Field;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.StampedLock;

/**
 * Refuses a design whose static fields change: one run would affect another, and a search could not save and restore
 * them. Thread-safe.
 */
final class StaticStateCheck {
    private final Collection<Class<?>> loadedClasses;

    private final Set<Class<?>> watchedClasses = new HashSet<>();

    /** The hash of each static field's contents when its class was first seen. */
    private final Map<Field, Long> initialHashes = new LinkedHashMap<>();

    /** @param loadedClasses a live view of the design's and its libraries' classes, since more may load at any time */
    StaticStateCheck(Collection<Class<?>> loadedClasses) {
        this.loadedClasses = loadedClasses;
    }

    /** @throws Unsupported if a static field has changed since its class was first seen, or holds a refused lock */
    synchronized void requireUnchanged() {
        for (Class<?> type : loadedClasses) {
            boolean isNewClass = watchedClasses.add(type);
            if (isNewClass) {
                ReflectedClasses.staticFields(type).forEach(StaticStateCheck::refuseSharedLocks);
                ReflectedClasses.staticFields(type).forEach(field -> initialHashes.put(field, hash(field)));
            }
        }
        initialHashes.forEach((field, initial) -> {
            if (hash(field) != initial) {
                throw changeError(field);
            }
        });
    }

    /**
     * Refuses a static semaphore, read-write lock or stamped lock. Nobody can ask which thread holds it, so a harmless
     * wait for another thread of the search would look like a deadlock.
     */
    private static void refuseSharedLocks(Field field) {
        ObjectGraph.walk(field.getDeclaringClass(), field, object -> {
            if (object instanceof Semaphore || object instanceof ReadWriteLock || object instanceof StampedLock) {
                throw changeError(field);
            }
        });
    }

    private static long hash(Field field) {
        return ObjectHash.exact(ReflectedClasses.read(field, field.getDeclaringClass()), /* design= */ null)
                .value();
    }

    private static Unsupported changeError(Field field) {
        return new Unsupported(field.getDeclaringClass().getName() + "." + field.getName()
                + ": this static field changes; keep all state in instance fields, since each run has its own design");
    }
}
