package dev.pagetwin.checker.bench.tags;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;

/** Measures the arrays that an object holds, assuming 16-byte headers, 4-byte references and 8-byte alignment. */
final class ArrayBytes {
    private static final int HEADER = 16;

    /** The element types that do not take four bytes. */
    private static final Map<Class<?>, Integer> ELEMENT_BYTES =
            Map.of(boolean.class, 1, byte.class, 1, char.class, 2, short.class, 2, long.class, 8, double.class, 8);

    private final Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());

    private ArrayBytes() {}

    /** The bytes of all reachable arrays, except those inside the JDK's objects, whose fields cannot be read. */
    static long reachableFrom(Object root) {
        try {
            return new ArrayBytes().measure(root);
        } catch (IllegalAccessException e) {
            throw new AssertionError(e);
        }
    }

    private long measure(Object object) throws IllegalAccessException {
        if (object == null || !seen.add(object)) {
            return 0;
        }
        return object.getClass().isArray() ? measureArray(object) : measureFields(object);
    }

    private long measureArray(Object array) throws IllegalAccessException {
        long elementBytes = ELEMENT_BYTES.getOrDefault(array.getClass().getComponentType(), 4);
        long bytes = (HEADER + Array.getLength(array) * elementBytes + 7) / 8 * 8;
        if (array instanceof Object[] elements) {
            for (Object element : elements) {
                bytes += measure(element);
            }
        }
        return bytes;
    }

    private long measureFields(Object object) throws IllegalAccessException {
        long bytes = 0;
        for (Class<?> type = object.getClass(); !type.getModule().isNamed(); type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                if (!field.getType().isPrimitive() && !Modifier.isStatic(field.getModifiers())) {
                    field.setAccessible(true);
                    bytes += measure(field.get(object));
                }
            }
        }
        return bytes;
    }
}
