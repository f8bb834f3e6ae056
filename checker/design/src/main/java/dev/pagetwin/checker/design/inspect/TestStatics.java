package dev.pagetwin.checker.design.inspect;

import com.esotericsoftware.kryo.kryo5.util.Util;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.design.lines.StaticReads;
import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.checker.model.guard.Thrown;
import java.lang.reflect.Field;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.WeakHashMap;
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
public final class TestStatics {
    /** For a design that no test has loaded before. */
    public static final TestStatics NONE = new TestStatics(Map.of());

    /** For the test's copy of each field, a predicate that accepts the values that count as unset. */
    private final Map<Field, Predicate<@Nullable Object>> isUnsetByField;

    private TestStatics(Map<Field, Predicate<@Nullable Object>> isUnsetByField) {
        this.isUnsetByField = isUnsetByField;
    }

    /**
     * Learns the defaults of the fields that a design may read.
     *
     * @param code the result of searching the design's bytecode for reads of static fields
     * @param test the loader of the classes that the test sees
     * @param fresh a loader of the design in which nothing has run
     * @param inspected the classes in which the design has run
     * @throws BadInput if a field holds a lambda that a test could replace unnoticed
     */
    public static TestStatics of(
            StaticReads code, ClassLoader test, ClassLoader fresh, Collection<Class<?>> inspected) {
        // 1. Collect the fresh copy of each field that the design's code reads. A field is a cache if every read of it
        // goes on to call computeIfAbsent.
        Map<Field, Boolean> isCacheByField = new TreeMap<>(Comparator.comparing(Field::toString));
        for (StaticReads.Read read : code.reads()) {
            staticFieldsOf(read.className(), fresh).stream()
                    .filter(field -> field.getName().equals(read.field()))
                    .forEach(field -> isCacheByField.merge(field, read.asCache(), Boolean::logicalAnd));
        }
        // 2. For the classes whose bytecode was not searched, add every field that could be a setting.
        for (String className : unsearchedClasses(code, inspected)) {
            staticFieldsOf(className, fresh).stream()
                    .filter(TestStatics::mayBeSetting)
                    .forEach(field -> isCacheByField.put(field, /* isCache= */ false));
        }
        // 3. Decide for each field which values of the test's copy count as unset.
        Map<Field, Predicate<@Nullable Object>> isUnsetByField = new LinkedHashMap<>();
        isCacheByField.forEach((field, isCache) -> {
            refuseReplaceableLambda(field);
            Field inspectedCopy = findInspectedCopy(field, inspected);
            boolean designHasLoadedClass = !inspectedCopy.equals(field);
            boolean isUsedCache = isCache && designHasLoadedClass;
            Field testCopy = copyIn(test, field);
            isUnsetByField.put(testCopy, unsetValues(read(field), read(inspectedCopy), isUsedCache));
        });
        return new TestStatics(isUnsetByField);
    }

    /**
     * Compares the test's fields with their defaults.
     *
     * @throws BadInput if the test has set a field
     */
    public void check() {
        isUnsetByField.forEach((field, isUnset) -> {
            if (!isUnset.test(read(field))) {
                throw refusal(field, "the test has set this static field");
            }
        });
    }

    /** The inspected copy of a fresh field, or the fresh field itself if the design has never loaded its class. */
    private static Field findInspectedCopy(Field field, Collection<Class<?>> inspected) {
        for (Class<?> type : inspected) {
            if (type.getName().equals(field.getDeclaringClass().getName())) {
                return copyIn(type.getClassLoader(), field);
            }
        }
        return field;
    }

    /**
     * Returns a predicate that accepts the values of a field that count as unset.
     *
     * @param initial the value of the fresh copy
     * @param used the value of the inspected copy
     * @param isCache whether the design has used the field, and only through {@code computeIfAbsent}
     */
    private static Predicate<@Nullable Object> unsetValues(
            @Nullable Object initial, @Nullable Object used, boolean isCache) {
        // A cache starts empty, and the test may have filled its copy simply by running the design. The two caches may
        // thus have different keys, so compare them entry by entry.
        if (isCache && initial instanceof Map<?, ?> map && map.isEmpty() && used != null) {
            Map<Long, Long> computed = entryHashes(used);
            return value -> value != null && agreesOnCommonKeys(entryHashes(value), computed);
        }
        List<Long> defaults = List.of(PortableHash.of(initial), PortableHash.of(used));
        return value -> defaults.contains(PortableHash.of(value));
    }

    /**
     * Compares the test's cache with the cache that the design has filled, on the keys that are in both. A key that
     * only the test's cache has can be ignored. If the design looked up that key later, it would add an entry to its
     * own cache. {@link StaticState} would then refuse the design, because a static field has changed.
     */
    private static boolean agreesOnCommonKeys(Map<Long, Long> testCache, Map<Long, Long> computed) {
        for (Map.Entry<Long, Long> entry : testCache.entrySet()) {
            Long computedValue = computed.get(entry.getKey());
            if (computedValue != null && !computedValue.equals(entry.getValue())) {
                return false;
            }
        }
        return true;
    }

    /** The hash of each value of a map, by the hash of its key. */
    private static Map<Long, Long> entryHashes(Object map) {
        Map<Long, Long> entries = new HashMap<>();
        TableEntry.of(map).forEach(entry -> entries.put(PortableHash.of(entry.key()), PortableHash.of(entry.value())));
        return entries;
    }

    /**
     * The classes that the design uses, but whose code was not searched for reads of static fields: libraries, and
     * classes that it loads by name. The design may be a nested class, often of the test class. The enclosing class is
     * left out, since the JVM loads it but none of its code runs.
     */
    private static Set<String> unsearchedClasses(StaticReads code, Collection<Class<?>> inspected) {
        Set<String> names = new TreeSet<>(code.calledClasses());

        inspected.forEach(type -> names.add(type.getName()));
        for (String searched : code.ownClasses()) {
            names.remove(searched);
            // Also remove the enclosing classes. A nested class is named Outer$Nested.
            names.removeIf(name -> searched.startsWith(name + "$"));
        }
        return names;
    }

    /**
     * Whether a test could use this field of an unsearched class to configure it. Three kinds of field cannot be
     * settings: constants, final weak maps (these are caches), and fields with a $ in their name (tools add these).
     */
    private static boolean mayBeSetting(Field field) {
        boolean isCache = read(field) instanceof WeakHashMap;
        boolean isAddedByTool = field.getName().contains("$");
        if (isAddedByTool) {
            return false;
        }
        boolean isConstantOrCache = isFinal(field) && (isCache || holdsOnlyConstants(field));
        return !isConstantOrCache;
    }

    /**
     * Whether every object that is reachable from the field is immutable. No test can change such a value, though it
     * may differ between two loads, as a random salt does.
     */
    private static boolean holdsOnlyConstants(Field field) {
        List<Object> parts = new ArrayList<>();
        ObjectGraph.walk(field.getDeclaringClass(), field, (place, part) -> parts.add(part));
        return parts.stream().allMatch(part -> isImmutable(part.getClass()));
    }

    /**
     * Whether the class is {@code String}, a boxed primitive, or a class outside the JDK whose fields are all final.
     */
    private static boolean isImmutable(Class<?> type) {
        if (ObjectGraph.isJdk(type)) {
            return type == String.class || Util.isWrapperClass(type);
        }
        boolean isContainer =
                type.isArray() || Map.class.isAssignableFrom(type) || Iterable.class.isAssignableFrom(type);
        return !isContainer
                && ExactKryo.hasOnlyOwnFields(type)
                && ObjectGraph.fields(type).stream().allMatch(TestStatics::isFinal);
    }

    /** The static fields of a reloaded class, including its inherited fields. */
    private static List<Field> staticFieldsOf(String className, ClassLoader fresh) {
        try {
            return collectStaticFields(Class.forName(className, /* initialize= */ false, fresh), fresh);
        } catch (ClassNotFoundException | LinkageError | AssertionError | Unsupported e) {
            // The design meets the same error if it ever uses the class, so it never reads these fields.
            return List.of();
        } finally {
            // A static initialiser may have used up the budget of work with which endless loops are detected.
            HangDetector.begin();
        }
    }

    /**
     * Initialises a class, and returns the static fields of the class and of its supertypes. Only classes of the user
     * and of the user's libraries count, since the classes of the JDK and of pagetwin are not reloaded.
     */
    private static List<Field> collectStaticFields(@Nullable Class<?> type, ClassLoader fresh)
            throws ClassNotFoundException {
        if (type == null || !(isUserClass(type) || ObjectGraph.isLibrary(type))) {
            return List.of();
        }
        // The static initialiser gets a new budget of work, so that an endless loop in it is detected.
        HangDetector.begin();
        List<Field> fields =
                new ArrayList<>(StaticState.fields(Class.forName(type.getName(), /* initialize= */ true, fresh)));
        fields.addAll(collectStaticFields(type.getSuperclass(), fresh));
        for (Class<?> implemented : type.getInterfaces()) {
            fields.addAll(collectStaticFields(implemented, fresh));
        }
        return fields;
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
     * cannot tell two lambdas of the same class apart, so no comparison would show the replacement.
     */
    private static void refuseReplaceableLambda(Field field) {
        // Collect the values that a test could replace: the field's own value unless the field is final, the contents
        // of mutable containers, and the values of non-final fields in the user's objects.
        List<@Nullable Object> replaceable = new ArrayList<>();
        if (!isFinal(field)) {
            replaceable.add(read(field));
        }
        ObjectGraph.walk(field.getDeclaringClass(), field, (place, object) -> {
            if (isMutableContainer(object)) {
                ObjectGraph.children(object, (label, child) -> {
                    // The comparator of a sorted collection cannot be replaced.
                    if (!label.equals("comparator")) {
                        replaceable.add(child);
                    }
                });
            } else if (isUserClass(object.getClass())) {
                ObjectGraph.fields(object.getClass()).stream()
                        .filter(part -> !isFinal(part))
                        .forEach(part -> replaceable.add(ObjectGraph.read(part, object)));
            }
        });
        // The class of a lambda is a hidden class.
        boolean hasLambda = replaceable.stream()
                .anyMatch(value -> value != null && value.getClass().isHidden());
        if (isUserClass(field.getDeclaringClass()) && hasLambda) {
            throw refusal(
                    field,
                    "the test may have replaced this static lambda, which is not in a final field or an immutable collection");
        }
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

    /** Whether the class belongs to the user's design, and not to a library, pagetwin or the JDK. */
    private static boolean isUserClass(Class<?> type) {
        return Thrown.isForeign(type);
    }

    private static boolean isFinal(Field field) {
        return Modifier.isFinal(field.getModifiers());
    }

    private static @Nullable Object read(Field field) {
        return ObjectGraph.read(field, field.getDeclaringClass());
    }

    private static String name(Field field) {
        return field.getDeclaringClass().getName() + "." + field.getName();
    }

    private static BadInput refusal(Field field, String problem) {
        return new BadInput(name(field) + ": " + problem
                + ", and pagetwin reloads the class; pass parameters to the design's constructor instead");
    }
}
