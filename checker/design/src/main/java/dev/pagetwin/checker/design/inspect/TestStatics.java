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
 * Refuses a design whose test has set one of its static fields. The design runs in reloaded classes, which would have
 * the field's default. So the test's copy of each field must be as its class initialises it, or as the design itself
 * leaves it, as with a table that is built on first use. Thread-safe.
 */
public final class TestStatics {
    /** For a design that no test has loaded before. */
    public static final TestStatics NONE = new TestStatics(Map.of());

    private final Map<Field, Predicate<@Nullable Object>> isUnsetByField;

    private TestStatics(Map<Field, Predicate<@Nullable Object>> isUnsetByField) {
        this.isUnsetByField = isUnsetByField;
    }

    /**
     * Learns the defaults of the fields that a design may read.
     *
     * @param test the loader of the classes that the test sees
     * @param fresh a loader of the design in which nothing has run
     * @param inspected the classes in which the design has run
     * @throws BadInput if a field holds a lambda that a test could replace unnoticed
     */
    public static TestStatics of(
            StaticReads code, ClassLoader test, ClassLoader fresh, Collection<Class<?>> inspected) {
        Map<Field, Boolean> isCacheByField = new TreeMap<>(Comparator.comparing(Field::toString));
        for (StaticReads.Read read : code.reads()) {
            fields(read.className(), fresh).stream()
                    .filter(field -> field.getName().equals(read.field()))
                    .forEach(field -> isCacheByField.merge(field, read.asCache(), Boolean::logicalAnd));
        }
        for (String className : unsearchedClasses(code, inspected)) {
            fields(className, fresh).stream()
                    .filter(TestStatics::mayBeSetting)
                    .forEach(field -> isCacheByField.put(field, false));
        }
        Map<Field, Predicate<@Nullable Object>> isUnsetByField = new LinkedHashMap<>();
        isCacheByField.forEach((field, isCache) -> {
            refuseReplaceableLambda(field);
            Field used = inspected.stream()
                    .filter(type ->
                            type.getName().equals(field.getDeclaringClass().getName()))
                    .map(type -> copyIn(type.getClassLoader(), field))
                    .findFirst()
                    .orElse(field);
            isUnsetByField.put(copyIn(test, field), isUnset(read(field), read(used), isCache && !used.equals(field)));
        });
        return new TestStatics(isUnsetByField);
    }

    /**
     * Compares the test's fields with their defaults.
     *
     * @throws BadInput if the test has set one
     */
    public void check() {
        isUnsetByField.forEach((field, isUnset) -> {
            if (!isUnset.test(read(field))) {
                throw refusal(field, "the test has set this static field");
            }
        });
    }

    private static Predicate<@Nullable Object> isUnset(
            @Nullable Object initial, @Nullable Object used, boolean isCache) {
        if (isCache && initial instanceof Map<?, ?> map && map.isEmpty() && used != null) {
            // Other keys do not matter: a lookup of one would change the field, which StaticState refuses.
            Map<Long, Long> lookedUp = entries(used);
            return value -> value != null
                    && entries(value).entrySet().stream()
                            .allMatch(entry -> lookedUp.getOrDefault(entry.getKey(), entry.getValue())
                                    .equals(entry.getValue()));
        }
        List<Long> defaults = List.of(PortableHash.of(initial), PortableHash.of(used));
        return value -> defaults.contains(PortableHash.of(value));
    }

    private static Map<Long, Long> entries(Object map) {
        Map<Long, Long> entries = new HashMap<>();
        TableEntry.of(map).forEach(entry -> entries.put(PortableHash.of(entry.key()), PortableHash.of(entry.value())));
        return entries;
    }

    /**
     * Libraries, and classes that the design loads by name. The test that a design is nested in is loaded too, but does
     * not run.
     */
    private static Set<String> unsearchedClasses(StaticReads code, Collection<Class<?>> inspected) {
        Set<String> names = new TreeSet<>(code.calledClasses());

        inspected.forEach(type -> names.add(type.getName()));
        names.removeIf(
                name -> code.ownClasses().stream().anyMatch(own -> own.equals(name) || own.startsWith(name + "$")));
        return names;
    }

    /**
     * Leaves out constants, weak maps, which are caches, and the fields that tools add, which have a $ in their name.
     */
    private static boolean mayBeSetting(Field field) {
        boolean isCache = read(field) instanceof WeakHashMap;
        return !field.getName().contains("$") && !(isFinal(field) && (isCache || holdsOnlyConstants(field)));
    }

    /** No test can change such a value, though it may differ between two loads, as a salt does. */
    private static boolean holdsOnlyConstants(Field field) {
        List<Object> parts = new ArrayList<>();
        ObjectGraph.walk(field.getDeclaringClass(), field, (place, part) -> parts.add(part));
        return parts.stream().allMatch(part -> isImmutable(part.getClass()));
    }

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

    /** The static fields of a reloaded class, with those that it inherits. */
    private static List<Field> fields(String className, ClassLoader fresh) {
        try {
            return fields(Class.forName(className, /* initialize= */ false, fresh), fresh);
        } catch (ClassNotFoundException | LinkageError | AssertionError | Unsupported e) {
            // The design meets the same error if it ever uses the class, so it never reads these fields.
            return List.of();
        } finally {
            HangDetector.begin();
        }
    }

    private static List<Field> fields(@Nullable Class<?> type, ClassLoader fresh) throws ClassNotFoundException {
        if (type == null || !(Thrown.isForeign(type) || ObjectGraph.isLibrary(type))) {
            return List.of();
        }
        HangDetector.begin();
        List<Field> fields =
                new ArrayList<>(StaticState.fields(Class.forName(type.getName(), /* initialize= */ true, fresh)));
        fields.addAll(fields(type.getSuperclass(), fresh));
        for (Class<?> implemented : type.getInterfaces()) {
            fields.addAll(fields(implemented, fresh));
        }
        return fields;
    }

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

    /** Two lambdas of one class look alike, so no comparison would show that one has replaced the other. */
    private static void refuseReplaceableLambda(Field field) {
        List<@Nullable Object> replaceable = new ArrayList<>();
        if (!isFinal(field)) {
            replaceable.add(read(field));
        }
        ObjectGraph.walk(field.getDeclaringClass(), field, (place, object) -> {
            if (isMutableContainer(object)) {
                ObjectGraph.children(object, (label, child) -> {
                    if (!label.equals("comparator")) {
                        replaceable.add(child);
                    }
                });
            } else if (Thrown.isForeign(object.getClass())) {
                ObjectGraph.fields(object.getClass()).stream()
                        .filter(part -> !isFinal(part))
                        .forEach(part -> replaceable.add(ObjectGraph.read(part, object)));
            }
        });
        if (Thrown.isForeign(field.getDeclaringClass())
                && replaceable.stream()
                        .anyMatch(value -> value != null && value.getClass().isHidden())) {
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
        return isContainer && !object.getClass().getName().contains("Immutable");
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
