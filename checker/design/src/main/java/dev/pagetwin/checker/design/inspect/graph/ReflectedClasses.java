package dev.pagetwin.checker.design.inspect.graph;

import dev.pagetwin.checker.design.guard.ClassOrigin;
import dev.pagetwin.impl.arch.Scratch;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.AbstractCollection;
import java.util.AbstractMap;
import java.util.AbstractQueue;
import java.util.AbstractSet;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

public final class ReflectedClasses {
    /** Sorted by name, so that the order is fixed. */
    private static final ClassValue<List<Field>> FIELDS = new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
            List<Field> fields = new ArrayList<>();
            for (Class<?> owner = type; owner != null && !isJdk(owner); owner = owner.getSuperclass()) {
                Stream.of(owner.getDeclaredFields())
                        .filter(field -> !Modifier.isStatic(field.getModifiers()) && field.trySetAccessible())
                        .sorted(Comparator.comparing(Field::getName))
                        .forEach(fields::add);
            }
            return List.copyOf(fields);
        }
    };

    /** The JDK classes from which a subclass inherits no state. {@code AbstractMap}'s fields only cache views. */
    private static final Set<Class<?>> STATELESS_BASES =
            Set.of(Object.class, AbstractCollection.class, AbstractSet.class, AbstractQueue.class, AbstractMap.class);

    private ReflectedClasses() {}

    /** The instance fields, including inherited ones, except those that a JDK class declares. */
    public static List<Field> fields(Class<?> type) {
        return FIELDS.get(type);
    }

    /** Omits the synthetic fields of the compiler or a coverage tool. Empty for a JDK class. */
    public static List<Field> staticFields(Class<?> type) {
        if (ReflectedClasses.isJdk(type)) {
            return List.of();
        }
        return Stream.of(type.getDeclaredFields())
                .filter(field -> Modifier.isStatic(field.getModifiers()) && !field.isSynthetic())
                .filter(Field::trySetAccessible)
                .sorted(Comparator.comparing(Field::getName))
                .toList();
    }

    /** Whether the class inherits no state from the JDK, whose fields reflection cannot read. */
    public static boolean hasOnlyReadableFields(Class<?> type) {
        return STATELESS_BASES.contains(jdkBase(type));
    }

    public static Class<?> jdkBase(Class<?> type) {
        return isJdk(type) ? type : jdkBase(Objects.requireNonNullElse(type.getSuperclass(), Object.class));
    }

    public static boolean isScratch(Field field) {
        return field.isAnnotationPresent(Scratch.class);
    }

    /**
     * For a static field, {@code owner} may be anything.
     *
     * @throws IllegalStateException if the field is not accessible
     */
    public static @Nullable Object read(Field field, Object owner) {
        try {
            return field.get(owner);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    public static boolean isJdk(Class<?> type) {
        return type.getClassLoader() == null || type.getClassLoader() == ClassLoader.getPlatformClassLoader();
    }

    public static boolean isLibrary(Class<?> type) {
        return ClassOrigin.loadsLibraries(type.getClassLoader());
    }

    public static boolean isUserClass(Class<?> type) {
        return ClassOrigin.isInDesign(type);
    }
}
