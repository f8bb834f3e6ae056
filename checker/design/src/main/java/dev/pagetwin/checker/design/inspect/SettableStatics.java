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
 * Finds the static fields that a design (the implementation under test) may read. A JUnit test could try to configure
 * the design by setting such a field. That would have no effect, since pagetwin reloads the design's classes in a class
 * loader of its own. So {@link TestStaticsCheck} checks that the test has set none of these fields.
 */
final class SettableStatics {
    /**
     * A static field that the design may read.
     *
     * @param isCache whether the field is a map that the design reads only through {@code computeIfAbsent}
     */
    record ReadField(Field field, boolean isCache) {}

    private SettableStatics() {}

    /**
     * Returns the static fields that the design may read.
     *
     * @param bytecodeSearch the result of searching the design's own bytecode for reads of static fields
     * @param freshLoader a new class loader for the design, in which nothing has run. The returned fields belong to its
     *     classes
     * @param loadedByDesign the classes that were loaded when pagetwin ran the design earlier, in another class loader
     */
    static List<ReadField> find(
            StaticReads bytecodeSearch, ClassLoader freshLoader, Collection<Class<?>> loadedByDesign) {
        Map<Field, Boolean> isCacheByField = new TreeMap<>(Comparator.comparing(Field::toString));
        for (StaticReads.Read read : bytecodeSearch.reads()) {
            for (Field field : staticFieldsOf(read.className(), freshLoader)) {
                if (field.getName().equals(read.field())) {
                    // A field is a cache only if every read uses it as one.
                    isCacheByField.merge(field, read.asCache(), Boolean::logicalAnd);
                }
            }
        }
        // The bytecode of some classes, such as libraries, was not searched. Assume that they read all their fields.
        for (String className : unsearchedClasses(bytecodeSearch, loadedByDesign)) {
            for (Field field : staticFieldsOf(className, freshLoader)) {
                if (couldBeSetByTest(field)) {
                    isCacheByField.put(field, /* isCache= */ false);
                }
            }
        }
        List<ReadField> fields = new ArrayList<>();
        isCacheByField.forEach((field, isCache) -> fields.add(new ReadField(field, isCache)));
        return fields;
    }

    /** Loads a class with the given loader, and returns its static fields, including the inherited ones. */
    private static List<Field> staticFieldsOf(String className, ClassLoader freshLoader) {
        try {
            return collectStaticFields(Class.forName(className, /* initialize= */ false, freshLoader), freshLoader);
        } catch (ClassNotFoundException | LinkageError | AssertionError | Unsupported e) {
            // The design meets the same error if it ever uses the class, so it never reads these fields.
            return List.of();
        } finally {
            // The hang detector gives code a budget of work. Renew it, since a static initialiser may have used it up.
            HangDetector.resetBudget();
        }
    }

    /**
     * Initialises a class, and returns the static fields of the class and of its supertypes. Only classes of the user
     * and of the user's libraries count, since the classes of the JDK and of pagetwin are not reloaded.
     */
    private static List<Field> collectStaticFields(@Nullable Class<?> type, ClassLoader freshLoader)
            throws ClassNotFoundException {
        if (type == null || !(ReflectedClasses.isUserClass(type) || ReflectedClasses.isLibrary(type))) {
            return List.of();
        }
        // The static initialiser gets a new budget of work, so that an endless loop in it is detected.
        HangDetector.resetBudget();
        List<Field> fields = new ArrayList<>(
                ReflectedClasses.staticFields(Class.forName(type.getName(), /* initialize= */ true, freshLoader)));
        fields.addAll(collectStaticFields(type.getSuperclass(), freshLoader));
        for (Class<?> implemented : type.getInterfaces()) {
            fields.addAll(collectStaticFields(implemented, freshLoader));
        }
        return fields;
    }

    /**
     * The classes that the design uses, but whose code was not searched for reads of static fields: libraries, and
     * classes that it loads by name.
     *
     * <p>The design is often a nested class of the test class. The JVM then loads the enclosing class too, but none of
     * its code runs as part of the design. So enclosing classes are left out.
     */
    private static Set<String> unsearchedClasses(StaticReads bytecodeSearch, Collection<Class<?>> loadedByDesign) {
        Set<String> names = new TreeSet<>(bytecodeSearch.calledClasses());
        loadedByDesign.forEach(type -> names.add(type.getName()));
        for (String searched : bytecodeSearch.ownClasses()) {
            names.remove(searched);
            // Also remove the enclosing classes. A nested class is named Outer$Nested.
            names.removeIf(name -> searched.startsWith(name + "$"));
        }
        return names;
    }

    /**
     * Whether a test could configure a class through this field. That is assumed for all fields except constants, final
     * weak maps (these are caches), and fields with a $ in their name (tools add these).
     */
    private static boolean couldBeSetByTest(Field field) {
        boolean isWeakMap = ReflectedClasses.read(field, field.getDeclaringClass()) instanceof WeakHashMap;
        boolean isAddedByTool = field.getName().contains("$");
        if (isAddedByTool) {
            return false;
        }
        boolean isConstantOrCache = isFinal(field) && (isWeakMap || holdsOnlyConstants(field));
        return !isConstantOrCache;
    }

    /**
     * Whether every object that is reachable from the field is immutable. Such a value may differ between two class
     * loaders, as a random salt does, but no test can have changed it.
     */
    private static boolean holdsOnlyConstants(Field field) {
        List<Object> parts = new ArrayList<>();
        ObjectGraph.walk(field.getDeclaringClass(), field, part -> parts.add(part));
        return parts.stream().allMatch(part -> isImmutable(part.getClass()));
    }

    /**
     * Whether the class is {@code String}, a boxed primitive, or a class outside the JDK that is no container and whose
     * fields are all final.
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
