package dev.pagetwin.checker.design.inspect;

import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.Lock;

/** Notices when a design takes a lock of its own: a monitor, a lock of the JDK, or a bit in one of its fields. */
final class LockState {
    private static final int PRIME = 1_000_003;

    private LockState() {}

    /**
     * A hash of the design's fields, and of the locks that this thread holds on them.
     *
     * @param classes the user's classes, whose constants can be locks too
     */
    static long hash(Object design, List<Class<?>> classes) {
        List<Object> objects = new ArrayList<>(classes);
        objects.add(design);
        List<Field> fields = new ArrayList<>(ObjectGraph.fields(design.getClass()));
        classes.forEach(type -> fields.addAll(StaticState.fields(type)));
        fields.forEach(field -> ObjectGraph.walk(design, field, (place, object) -> objects.add(object)));
        long hash = 0;
        for (Object object : objects) {
            hash = hash * PRIME + valueOf(object);
            hash = hash * PRIME + Boolean.hashCode(Thread.holdsLock(object));
        }
        return hash;
    }

    /** The JDK's locks have no common method that tells their state, but each prints it. */
    private static int valueOf(Object object) {
        boolean isLock = object.getClass().getPackageName().equals(Lock.class.getPackageName());
        return isLock ? object.toString().hashCode() : ObjectGraph.shallowHash(object);
    }
}
