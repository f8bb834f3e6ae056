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

/**
 * Lists and reads the fields of classes by reflection. Also tells where a class comes from: the JDK, a third-party
 * library, or the user's design (the implementation under test).
 */
public final class ReflectedClasses {
    /** Caches the result of {@link #fields}. Each class's fields are sorted by name, so that their order is fixed. */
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

    /**
     * The JDK classes from which a subclass inherits no state. Third-party libraries build their collections on these
     * classes. {@code AbstractMap} does have fields, but they only cache views such as {@code keySet()}.
     */
    private static final Set<Class<?>> STATELESS_BASES =
            Set.of(Object.class, AbstractCollection.class, AbstractSet.class, AbstractQueue.class, AbstractMap.class);

    private ReflectedClasses() {}

    /** The instance fields of a class, including inherited fields. Fields that a JDK class declares are left out. */
    public static List<Field> fields(Class<?> type) {
        return FIELDS.get(type);
    }

    /**
     * The static fields that a class declares in its source, without the synthetic fields that the compiler or a
     * coverage tool has added. Empty for a JDK class.
     */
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

    /** The class itself if it belongs to the JDK, or else its nearest superclass that does. */
    public static Class<?> jdkBase(Class<?> type) {
        return isJdk(type) ? type : jdkBase(Objects.requireNonNullElse(type.getSuperclass(), Object.class));
    }

    public static boolean isScratch(Field field) {
        return field.isAnnotationPresent(Scratch.class);
    }

    /**
     * Reads a field. For a static field, {@code owner} may be anything.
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

    /** Whether the class belongs to the JDK. Reflection cannot read the fields of such a class. */
    public static boolean isJdk(Class<?> type) {
        return type.getClassLoader() == null || type.getClassLoader() == ClassLoader.getPlatformClassLoader();
    }

    /** Whether the class belongs to a third-party library that the design uses. */
    public static boolean isLibrary(Class<?> type) {
        return ClassOrigin.loadsLibraries(type.getClassLoader());
    }

    /** Whether the class belongs to the user's design, and not to a library, pagetwin or the JDK. */
    public static boolean isUserClass(Class<?> type) {
        return ClassOrigin.isInDesign(type);
    }
}
