package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.graph.DirectReferences;
import dev.pagetwin.checker.design.inspect.graph.Label;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds static fields in which a JUnit test could replace a lambda. {@link TestStaticsCheck} refuses them, since
 * different lambdas of one class can have the same {@link PortableHash}.
 */
final class ReplaceableLambdas {
    private ReplaceableLambdas() {}

    static boolean existIn(Field field) {
        // The class of a lambda is a hidden class.
        return replaceableValues(field).stream()
                .anyMatch(value -> value != null && value.getClass().isHidden());
    }

    private static List<@Nullable Object> replaceableValues(Field field) {
        List<@Nullable Object> replaceable = new ArrayList<>();
        if (!isFinal(field)) {
            replaceable.add(ReflectedClasses.read(field, field.getDeclaringClass()));
        }
        ObjectGraph.walk(field.getDeclaringClass(), field, object -> {
            if (isMutableContainer(object)) {
                DirectReferences.forEach(object, (label, child) -> {
                    // The comparator of a sorted collection cannot be replaced.
                    if (!label.equals(Label.COMPARATOR)) {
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
}
