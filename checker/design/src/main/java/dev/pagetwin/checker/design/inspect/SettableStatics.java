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
 * Finds the static fields that a design may read, for {@code TestStaticsCheck}. A test sets them in vain, since the
 * design is reloaded in its own class loader.
 */
final class SettableStatics {
    /** @param isCache whether the field is a map that the design reads only through {@code computeIfAbsent} */
    record ReadField(Field field, boolean isCache) {}

    private SettableStatics() {}

    /**
     * {@code freshLoader} has run nothing, and owns the returned fields. {@code loadedByDesign} comes from another
     * loader, in which the design has run.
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
        // Assume that a class whose bytecode was not searched, such as a library's, reads all its fields.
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

    private static List<Field> staticFieldsOf(String className, ClassLoader freshLoader) {
        try {
            return collectStaticFields(Class.forName(className, /* initialize= */ false, freshLoader), freshLoader);
        } catch (ClassNotFoundException | LinkageError | AssertionError | Unsupported e) {
            // The design meets the same error if it ever uses the class, so it never reads these fields.
            return List.of();
        } finally {
            // A static initialiser may have used the budget up.
            HangDetector.resetBudget();
        }
    }

    /** Initialises the class. Omits the classes of the JDK and of pagetwin, since they are not reloaded. */
    private static List<Field> collectStaticFields(@Nullable Class<?> type, ClassLoader freshLoader)
            throws ClassNotFoundException {
        if (type == null || !(ReflectedClasses.isUserClass(type) || ReflectedClasses.isLibrary(type))) {
            return List.of();
        }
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
     * Libraries, and classes loaded by name. Enclosing classes are left out: a design is often nested in its test
     * class, which the JVM then loads, but which does not run as part of the design.
     */
    private static Set<String> unsearchedClasses(StaticReads bytecodeSearch, Collection<Class<?>> loadedByDesign) {
        Set<String> names = new TreeSet<>(bytecodeSearch.calledClasses());
        loadedByDesign.forEach(type -> names.add(type.getName()));
        for (String searched : bytecodeSearch.ownClasses()) {
            names.remove(searched);
            names.removeIf(name -> searched.startsWith(name + "$"));
        }
        return names;
    }

    /** True except for constants, final weak maps (caches), and fields with a $ in their name (added by tools). */
    private static boolean couldBeSetByTest(Field field) {
        boolean isWeakMap = ReflectedClasses.read(field, field.getDeclaringClass()) instanceof WeakHashMap;
        boolean isAddedByTool = field.getName().contains("$");
        if (isAddedByTool) {
            return false;
        }
        boolean isConstantOrCache = isFinal(field) && (isWeakMap || holdsOnlyConstants(field));
        return !isConstantOrCache;
    }

    /** An immutable value may differ between class loaders, as a random salt does, but no test can have changed it. */
    private static boolean holdsOnlyConstants(Field field) {
        List<Object> parts = new ArrayList<>();
        ObjectGraph.walk(field.getDeclaringClass(), field, part -> parts.add(part));
        return parts.stream().allMatch(part -> isImmutable(part.getClass()));
    }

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
