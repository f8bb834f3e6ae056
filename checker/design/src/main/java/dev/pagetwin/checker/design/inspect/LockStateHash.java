package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ObjectHash;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.Lock;

/**
 * Hashes the state of everything that a design could use as a lock: monitors, the JDK's locks, and the values in its
 * fields, which may hold a lock bit.
 *
 * <p>The kernel simulates a lost race by showing a hook stale page flags until the hook takes a lock (see
 * {@code StaleTagFlags}). A change of this hash tells it that the hook may have taken a lock of the design's own.
 */
final class LockStateHash {
    private static final int PRIME = 1_000_003;

    private LockStateHash() {}

    /**
     * A hash of the design's fields, and of the locks that this thread holds on them.
     *
     * @param classes the user's classes, whose constants can be locks too
     */
    static long hash(Object design, List<Class<?>> classes) {
        List<Object> objects = new ArrayList<>(classes);
        objects.add(design);
        List<Field> fields = new ArrayList<>(ReflectedClasses.fields(design.getClass()));
        // A statistic is no lock, and counting must not hide the race.
        fields.removeIf(ReflectedClasses::isScratch);
        classes.forEach(type -> fields.addAll(ReflectedClasses.staticFields(type)));
        fields.forEach(field -> ObjectGraph.walk(design, field, object -> objects.add(object)));
        long hash = 0;
        for (Object object : objects) {
            hash = hash * PRIME + valueOf(object);
            hash = hash * PRIME + Boolean.hashCode(Thread.holdsLock(object));
        }
        return hash;
    }

    /**
     * A hash of one object's own state. The JDK's locks have no common method that tells their state, but each prints
     * it.
     */
    private static long valueOf(Object object) {
        boolean isLock = object.getClass().getPackageName().equals(Lock.class.getPackageName());
        return isLock ? object.toString().hashCode() : ObjectHash.shallow(object);
    }
}
