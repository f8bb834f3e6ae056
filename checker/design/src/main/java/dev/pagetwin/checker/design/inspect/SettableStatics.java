package dev.pagetwin.checker.design.inspect;

import com.esotericsoftware.kryo.kryo5.util.Util;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.design.lines.StaticReads;
import dev.pagetwin.checker.model.guard.HangDetector;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.WeakHashMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds the static fields that a design (the implementation under test) may read, and through which a JUnit test could
 * therefore try to configure it. {@link TestStaticsCheck} then checks that the test has not set them.
 */
final class SettableStatics {
    private SettableStatics() {}

    /**
     * Returns the fields, each with whether it is a cache: a map that the design reads only through
     * {@code computeIfAbsent}.
     *
     * @param code the result of searching the design's bytecode for reads of static fields
     * @param fresh a loader of the design in which nothing has run. The returned fields belong to its classes
     * @param inspected the classes in which the design has run
     */
    static Map<Field, Boolean> find(StaticReads code, ClassLoader fresh, Collection<Class<?>> inspected) {
        Map<Field, Boolean> isCacheByField = new TreeMap<>(Comparator.comparing(Field::toString));
        for (StaticReads.Read read : code.reads()) {
            staticFieldsOf(read.className(), fresh).stream()
                    .filter(field -> field.getName().equals(read.field()))
                    .forEach(field -> isCacheByField.merge(field, read.asCache(), Boolean::logicalAnd));
        }
        // Where the reads are not known, take every field that could be a setting.
        for (String className : unsearchedClasses(code, inspected)) {
            staticFieldsOf(className, fresh).stream()
                    .filter(SettableStatics::mayBeSetting)
                    .forEach(field -> isCacheByField.put(field, /* isCache= */ false));
        }
        return isCacheByField;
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
            HangDetector.resetBudget();
        }
    }

    /**
     * Initialises a class, and returns the static fields of the class and of its supertypes. Only classes of the user
     * and of the user's libraries count, since the classes of the JDK and of pagetwin are not reloaded.
     */
    private static List<Field> collectStaticFields(@Nullable Class<?> type, ClassLoader fresh)
            throws ClassNotFoundException {
        if (type == null || !(ReflectedClasses.isUserClass(type) || ReflectedClasses.isLibrary(type))) {
            return List.of();
        }
        // The static initialiser gets a new budget of work, so that an endless loop in it is detected.
        HangDetector.resetBudget();
        List<Field> fields = new ArrayList<>(
                ReflectedClasses.staticFields(Class.forName(type.getName(), /* initialize= */ true, fresh)));
        fields.addAll(collectStaticFields(type.getSuperclass(), fresh));
        for (Class<?> implemented : type.getInterfaces()) {
            fields.addAll(collectStaticFields(implemented, fresh));
        }
        return fields;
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
        boolean isCache = ReflectedClasses.read(field, field.getDeclaringClass()) instanceof WeakHashMap;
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
        if (ReflectedClasses.isJdk(type)) {
            return type == String.class || Util.isWrapperClass(type);
        }
        boolean isContainer =
                type.isArray() || Map.class.isAssignableFrom(type) || Iterable.class.isAssignableFrom(type);
        return !isContainer
                && ReflectedClasses.hasOnlyReadableFields(type)
                && ReflectedClasses.fields(type).stream().allMatch(SettableStatics::isFinal);
    }

    private static boolean isFinal(Field field) {
        return Modifier.isFinal(field.getModifiers());
    }
}
