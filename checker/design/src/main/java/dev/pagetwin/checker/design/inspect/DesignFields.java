package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.graph.Loggers;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.design.lines.LeakCheckCode;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.arch.ArchEnv;
import dev.pagetwin.impl.arch.PageTableEnv;
import dev.pagetwin.impl.arch.Scratch;
import dev.pagetwin.impl.arch.TagStorageEnv;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * A design's fields. {@code state} has those that can change, except {@link Scratch} ones. Of these, its
 * {@code leakedTags} answers for {@code ownLeakCheck}, and reads {@code readByLeakCheck}.
 */
record DesignFields(List<Field> state, List<Field> ownLeakCheck, List<Field> readByLeakCheck) {
    private static final Set<Class<?>> SERVICES =
            Set.of(ArchEnv.class, PageTableEnv.class, TagStorageEnv.class, Geometry.class);

    static DesignFields of(Class<?> design, LeakCheckCode leakCheck) {
        List<Field> state = ReflectedClasses.fields(design).stream()
                .filter(field -> !ReflectedClasses.isScratch(field) && !isConstant(field))
                .toList();
        List<Field> read = state.stream()
                .filter(field -> leakCheck.canReport() && leakCheck.fieldsRead().contains(field.getName()))
                .toList();
        // A pool spans several fields, of which the method may need only one. It cannot know those of a subclass.
        Class<?> owner = read.isEmpty() ? Object.class : declarerOf(design, "leakedTags", Consumer.class);
        List<Field> covered = state.stream()
                .filter(field -> field.getDeclaringClass().isAssignableFrom(owner))
                .toList();
        return new DesignFields(state, covered, read);
    }

    private static boolean isConstant(Field field) {
        Class<?> type = field.getType();
        boolean isFinalValue = Modifier.isFinal(field.getModifiers()) && (type.isPrimitive() || type == String.class);
        return isFinalValue || SERVICES.contains(type) || Loggers.isLogger(type);
    }

    static Class<?> declarerOf(Class<?> design, String hook, Class<?>... parameters) {
        try {
            return design.getMethod(hook, parameters).getDeclaringClass();
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException(e);
        }
    }

    static String names(Collection<Field> fields) {
        return fields.stream().map(Field::getName).sorted().collect(Collectors.joining(", "));
    }
}
