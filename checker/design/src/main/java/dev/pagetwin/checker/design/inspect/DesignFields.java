package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.graph.Loggers;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.design.lines.QueryCode;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.arch.ArchEnv;
import dev.pagetwin.impl.arch.PageTableEnv;
import dev.pagetwin.impl.arch.Scratch;
import dev.pagetwin.impl.arch.TagStorageEnv;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * A design's fields. {@code state} has those that can change, except {@link Scratch} ones. Of these, its
 * {@code leakedTags} answers for {@code ownLeakCheck}.
 */
record DesignFields(List<Field> state, List<Field> ownLeakCheck, QueryCode queries) {
    private static final Set<Class<?>> SERVICES =
            Set.of(ArchEnv.class, PageTableEnv.class, TagStorageEnv.class, Geometry.class);

    static DesignFields of(Class<?> design, QueryCode queries) {
        List<Field> state = stateOf(design);
        // An inherited method may read a field of a subclass through an override, but cannot know what it is for.
        Class<?> owner = declarerOf(design, "leakedTags", Consumer.class);
        List<Field> covered = state.stream()
                .filter(field -> queries.leakCheckReads(field)
                        && field.getDeclaringClass().isAssignableFrom(owner))
                .toList();
        return new DesignFields(state, covered, queries);
    }

    private static List<Field> stateOf(Class<?> type) {
        return ReflectedClasses.fields(type).stream()
                .filter(field -> !ReflectedClasses.isScratch(field) && !isConstant(field))
                .toList();
    }

    /**
     * The fields that {@code leakedTags} does not read in the parts that it does read, such as {@code pool.charged}. A
     * part is an object of the user's that fields alone lead to, so the entries of a table are judged with the table.
     */
    List<FieldChain> unreadInParts(Object design) {
        List<FieldChain> unread = new ArrayList<>();
        Set<Object> opened = ObjectGraph.identitySet();
        opened.add(design);
        Deque<FieldChain> pending = new ArrayDeque<>();
        ownLeakCheck.forEach(field -> pending.add(FieldChain.of(field)));
        while (!pending.isEmpty()) {
            FieldChain chain = pending.remove();
            Object part = chain.read(design);
            if (part != null && ReflectedClasses.isUserClass(part.getClass()) && opened.add(part)) {
                for (Field field : stateOf(part.getClass())) {
                    if (ReflectedClasses.isUserClass(field.getDeclaringClass())) {
                        (queries.leakCheckReads(field) ? pending : unread).add(chain.then(field));
                    }
                }
            }
        }
        // A reference back to a part would bring in the fields that the method does read.
        unread.removeIf(chain -> chain.read(design) instanceof Object target && opened.contains(target));
        return unread;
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
