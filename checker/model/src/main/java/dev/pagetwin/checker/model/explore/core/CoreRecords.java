package dev.pagetwin.checker.model.explore.core;

import dev.pagetwin.spec.core.StepDisabled;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Copies and checks the state of any core by reflection. Its sets and maps are called tables. */
public final class CoreRecords {
    private record Shape(Constructor<?> constructor, List<Method> accessors, List<Method> invariants) {}

    private static final ClassValue<Shape> SHAPES = new ClassValue<>() {
        @Override
        protected Shape computeValue(Class<?> core) {
            List<Method> accessors = Stream.of(Objects.requireNonNull(core.getRecordComponents()))
                    .map(RecordComponent::getAccessor)
                    .toList();
            List<Method> invariants = Stream.of(core.getDeclaredMethods())
                    .filter(CoreRecords::isInvariant)
                    .sorted(Comparator.comparing(Method::getName))
                    .toList();
            return new Shape(core.getConstructors()[0], accessors, invariants);
        }
    };

    private CoreRecords() {}

    private static boolean isInvariant(Method method) {
        return Modifier.isPublic(method.getModifiers())
                && method.getReturnType() == boolean.class
                && method.getParameterCount() == 0;
    }

    static List<Object> tablesOf(Record state) {
        List<Object> tables = new ArrayList<>();
        for (Method accessor : SHAPES.get(state.getClass()).accessors()) {
            tables.add(call(accessor, state));
        }
        return tables;
    }

    /** @throws IllegalStateException if the core's constructor throws */
    @SuppressWarnings("unchecked") // The constructor is that of the state's own class.
    public static <S extends Record> S copy(S state) {
        List<Object> tables = tablesOf(state);
        tables.replaceAll(CoreRecords::copyOfTable);
        try {
            Object copy = SHAPES.get(state.getClass()).constructor().newInstance(tables.toArray());
            return (S) Objects.requireNonNull(copy);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot copy " + state, e);
        }
    }

    private static Object copyOfTable(Object table) {
        return table instanceof Map<?, ?> map ? new HashMap<>(map) : new HashSet<>((Set<?>) table);
    }

    /** The first invariant that returns false or throws {@link StepDisabled}, as for a missing map entry; or null. */
    public static @Nullable String brokenInvariant(Record state) {
        for (Method invariant : SHAPES.get(state.getClass()).invariants()) {
            if (!holds(invariant, state)) {
                return invariant.getName();
            }
        }
        return null;
    }

    private static boolean holds(Method invariant, Record state) {
        try {
            return call(invariant, state).equals(true);
        } catch (StepDisabled missingValue) {
            return false;
        }
    }

    private static Object call(Method method, Record state) {
        try {
            Object result = method.invoke(state);
            if (result == null) {
                throw new IllegalStateException(method + " has returned null");
            }
            return result;
        } catch (InvocationTargetException e) {
            if (e.getCause() instanceof StepDisabled disabled) {
                throw disabled;
            }
            throw new IllegalStateException(method + " has thrown", e);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(method + " is public", e);
        }
    }
}
