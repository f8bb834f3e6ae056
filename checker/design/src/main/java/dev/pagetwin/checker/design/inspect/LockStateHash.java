package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ObjectHash;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.Lock;

/**
 * Hashes all that a design could use as a lock: monitors, JDK locks, and field values, which may hold a lock bit. The
 * kernel shows a hook stale page flags ({@code StaleTagFlags}) until this hash changes.
 */
final class LockStateHash {
    private static final int PRIME = 1_000_003;

    private LockStateHash() {}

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

    /** The JDK's locks have no common method that tells their state, but each prints it. */
    private static long valueOf(Object object) {
        boolean isLock = object.getClass().getPackageName().equals(Lock.class.getPackageName());
        return isLock ? object.toString().hashCode() : ObjectHash.shallow(object);
    }
}
