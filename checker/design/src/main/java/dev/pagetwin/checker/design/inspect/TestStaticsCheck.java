package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.design.inspect.graph.DirectReferences;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.design.inspect.graph.TableEntry;
import dev.pagetwin.checker.design.lines.StaticReads;
import java.lang.reflect.Field;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Detects that a JUnit test has set a static field of its design, and refuses the design then. A design is the
 * implementation under test. pagetwin loads the design's classes a second time in order to instrument them, and in the
 * reloaded class the field has its default value again. The test would thus silently check the wrong configuration.
 * Thread-safe.
 *
 * <p>Each static field exists in three copies, in three class loaders:
 *
 * <ul>
 *   <li>the test's copy, which is being checked;
 *   <li>a fresh copy, which has the value that the class's initialiser gives it;
 *   <li>the inspected copy, in which pagetwin has run the design on some workloads. It differs from the fresh copy if
 *       the design fills the field itself, as with a table that is built on first use.
 * </ul>
 *
 * <p>The test's copy counts as unset if it equals the fresh or the inspected copy. Objects from different class loaders
 * are never {@code equals}, so the copies are compared by a hash of their contents ({@link PortableHash}).
 */
public final class TestStaticsCheck {
    /** Checks nothing. For a design that does not come from a JUnit test. */
    public static final TestStaticsCheck NONE = new TestStaticsCheck(Map.of());

    /** For the test's copy of each field, a predicate that accepts the values that count as unset. */
    private final Map<Field, Predicate<@Nullable Object>> isUnsetByField;

    private TestStaticsCheck(Map<Field, Predicate<@Nullable Object>> isUnsetByField) {
        this.isUnsetByField = isUnsetByField;
    }

    /**
     * Learns the defaults of the fields that a design may read.
     *
     * @param code the result of searching the design's bytecode for reads of static fields
     * @param test the loader of the classes that the test sees
     * @param fresh a new class loader for the design, in which nothing has run
     * @param inspected the classes that hold the inspected copies, in which the design has run
     * @throws BadInput if a field holds a lambda that a test could replace unnoticed
     */
    public static TestStaticsCheck learnDefaults(
            StaticReads code, ClassLoader test, ClassLoader fresh, Collection<Class<?>> inspected) {
        // The fresh copy of each field, mapped to true if the design reads the field only through computeIfAbsent.
        Map<Field, Boolean> isCacheByField = SettableStatics.find(code, fresh, inspected);
        Map<Field, Predicate<@Nullable Object>> isUnsetByField = new LinkedHashMap<>();
        isCacheByField.forEach((freshCopy, isCache) -> {
            refuseReplaceableLambda(freshCopy);
            Field inspectedCopy = findInspectedCopy(freshCopy, inspected);
            boolean designHasLoadedClass = !inspectedCopy.equals(freshCopy);
            boolean isUsedCache = isCache && designHasLoadedClass;
            Field testCopy = copyIn(test, freshCopy);
            isUnsetByField.put(testCopy, acceptUnsetValues(read(freshCopy), read(inspectedCopy), isUsedCache));
        });
        return new TestStaticsCheck(isUnsetByField);
    }

    /**
     * Compares the test's fields with their defaults.
     *
     * @throws BadInput if the test has set a field
     */
    public void requireUnset() {
        isUnsetByField.forEach((field, isUnset) -> {
            if (!isUnset.test(read(field))) {
                throw refusal(field, "the test has set this static field");
            }
        });
    }

    /** The inspected copy of a field. If the design has never loaded the field's class, returns the fresh copy. */
    private static Field findInspectedCopy(Field freshCopy, Collection<Class<?>> inspected) {
        for (Class<?> type : inspected) {
            if (type.getName().equals(freshCopy.getDeclaringClass().getName())) {
                return copyIn(type.getClassLoader(), freshCopy);
            }
        }
        return freshCopy;
    }

    /**
     * Returns a predicate that accepts the values of a field that count as unset.
     *
     * @param isUsedCache whether the design has used the field, and only through {@code computeIfAbsent}
     */
    private static Predicate<@Nullable Object> acceptUnsetValues(
            @Nullable Object freshValue, @Nullable Object inspectedValue, boolean isUsedCache) {
        // A cache starts empty, and the test may have filled its copy simply by running the design. The test's cache
        // and the inspected cache may thus have different keys, so compare them entry by entry.
        if (isUsedCache && freshValue instanceof Map<?, ?> map && map.isEmpty() && inspectedValue != null) {
            Map<Long, Long> inspectedCache = entryHashes(inspectedValue);
            return value -> value != null && agreesOnCommonKeys(entryHashes(value), inspectedCache);
        }
        List<Long> defaults = List.of(PortableHash.of(freshValue), PortableHash.of(inspectedValue));
        return value -> defaults.contains(PortableHash.of(value));
    }

    /**
     * Whether the two caches have equal values for the keys that are in both.
     *
     * <p>A key that only the test's cache has is safe to ignore. If the reloaded design never looks that key up, its
     * value does not matter. If it does, it adds an entry to a static map, and {@link StaticStateCheck} refuses any
     * design that changes a static field.
     */
    private static boolean agreesOnCommonKeys(Map<Long, Long> testCache, Map<Long, Long> inspectedCache) {
        for (Map.Entry<Long, Long> entry : testCache.entrySet()) {
            Long inspectedValue = inspectedCache.get(entry.getKey());
            if (inspectedValue != null && !inspectedValue.equals(entry.getValue())) {
                return false;
            }
        }
        return true;
    }

    /** The hash of each value of a map, by the hash of its key. */
    private static Map<Long, Long> entryHashes(Object map) {
        Map<Long, Long> entries = new HashMap<>();
        TableEntry.entriesOf(map)
                .forEach(entry -> entries.put(PortableHash.of(entry.key()), PortableHash.of(entry.value())));
        return entries;
    }

    /** Returns the copy of a field in another class loader. */
    private static Field copyIn(@Nullable ClassLoader loader, Field field) {
        try {
            Field copy = Class.forName(field.getDeclaringClass().getName(), /* initialize= */ true, loader)
                    .getDeclaredField(field.getName());
            copy.setAccessible(true);
            return copy;
        } catch (ReflectiveOperationException | InaccessibleObjectException e) {
            throw new Unsupported(name(field) + ": cannot tell whether the test has set this static field, " + e);
        }
    }

    /**
     * Refuses a static field of the user's code if it leads to a lambda that a test could replace. {@link PortableHash}
     * gives the same hash to all lambdas that are written in one class, so no comparison would show the replacement.
     */
    private static void refuseReplaceableLambda(Field field) {
        // The class of a lambda is a hidden class.
        boolean hasLambda = replaceableValues(field).stream()
                .anyMatch(value -> value != null && value.getClass().isHidden());
        if (ReflectedClasses.isUserClass(field.getDeclaringClass()) && hasLambda) {
            throw refusal(
                    field,
                    "the test may have replaced this static lambda, which is not in a final field or an immutable collection");
        }
    }

    /**
     * The values that a static field leads to, and that a test could replace: the field's own value unless the field is
     * final, the contents of mutable containers, and the values of non-final fields in the user's objects.
     */
    private static List<@Nullable Object> replaceableValues(Field field) {
        List<@Nullable Object> replaceable = new ArrayList<>();
        if (!isFinal(field)) {
            replaceable.add(read(field));
        }
        ObjectGraph.walk(field.getDeclaringClass(), field, (place, object) -> {
            if (isMutableContainer(object)) {
                DirectReferences.forEach(object, (label, child) -> {
                    // The comparator of a sorted collection cannot be replaced.
                    if (!label.equals("comparator")) {
                        replaceable.add(child);
                    }
                });
            } else if (ReflectedClasses.isUserClass(object.getClass())) {
                ReflectedClasses.fields(object.getClass()).stream()
                        .filter(part -> !isFinal(part))
                        .forEach(part -> replaceable.add(ReflectedClasses.read(part, object)));
            }
        });
        return replaceable;
    }

    private static boolean isMutableContainer(Object object) {
        boolean isContainer = object instanceof Map
                || object instanceof Collection
                || object instanceof Object[]
                || object instanceof AtomicReference
                || object instanceof ThreadLocal;
        // List.of() and the immutable collections of libraries are recognised by the name of their class.
        return isContainer && !object.getClass().getName().contains("Immutable");
    }

    private static boolean isFinal(Field field) {
        return Modifier.isFinal(field.getModifiers());
    }

    private static @Nullable Object read(Field field) {
        return ReflectedClasses.read(field, field.getDeclaringClass());
    }

    private static String name(Field field) {
        return field.getDeclaringClass().getName() + "." + field.getName();
    }

    private static BadInput refusal(Field field, String problem) {
        return new BadInput(name(field) + ": " + problem
                + ", and pagetwin reloads the class; pass parameters to the design's constructor instead");
    }
}
