package dev.pagetwin.checker.model.explore.core;

import dev.pagetwin.spec.core.StepDisabled;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A step of a core with its arguments. Steps are found by reflection, so that none can be forgotten. A step changes the
 * state in place, or throws {@link StepDisabled} if its precondition is false.
 */
public record CoreStep(Method method, List<Object> arguments, MethodHandle call) {
    public static List<Method> methodsOf(Class<? extends Record> core) {
        return Stream.of(core.getDeclaredMethods())
                .filter(method -> Modifier.isPublic(method.getModifiers()) && method.getReturnType() == void.class)
                .sorted(Comparator.comparing(Method::getName))
                .toList();
    }

    public static List<String> namesOf(Class<? extends Record> core) {
        return methodsOf(core).stream().map(Method::getName).toList();
    }

    static List<CoreStep> withAllArguments(Class<? extends Record> core, Map<Class<?>, List<? extends Object>> values) {
        List<CoreStep> steps = new ArrayList<>();
        methodsOf(core).forEach(method -> addBindings(method, List.of(), values, steps));
        return steps;
    }

    private static void addBindings(
            Method method, List<Object> bound, Map<Class<?>, List<? extends Object>> values, List<CoreStep> steps) {
        if (bound.size() == method.getParameterCount()) {
            steps.add(new CoreStep(method, bound, bind(method, bound)));
            return;
        }
        Class<?> type = method.getParameterTypes()[bound.size()];
        List<? extends Object> choices = values.get(type);
        if (choices == null) {
            throw new IllegalStateException("CoreSizes has no values of " + type + ", which " + method + " takes");
        }
        for (Object value : choices) {
            List<Object> longer = new ArrayList<>(bound);
            longer.add(value);
            addBindings(method, longer, values, steps);
        }
    }

    private static MethodHandle bind(Method method, List<Object> arguments) {
        try {
            return MethodHandles.insertArguments(MethodHandles.lookup().unreflect(method), 1, arguments.toArray())
                    .asType(MethodType.methodType(void.class, Record.class));
        } catch (IllegalAccessException e) {
            // This cannot happen, since methodsOf returns only public methods.
            throw new IllegalStateException(method + " is public", e);
        }
    }

    public String name() {
        return method.getName();
    }

    /** Null if the step may not run. The given state does not change. */
    <S extends Record> @Nullable S stateAfter(S before) {
        S state = CoreRecords.copy(before);
        try {
            call.invoke(state);
            return state;
        } catch (StepDisabled disabled) {
            return null;
        } catch (Error e) {
            throw e;
        } catch (Throwable e) {
            throw new IllegalStateException("the step " + this + " has thrown", e);
        }
    }

    /** The step as a call, such as {@code swapIn(address=[mm=A, va=v0], page=p1)}. */
    @Override
    public String toString() {
        StringJoiner text = new StringJoiner(", ", name() + "(", ")");
        for (int index = 0; index < arguments.size(); index++) {
            Object argument = arguments.get(index);
            // Drop the name of a record's type: Address[mm=A, va=v0] becomes [mm=A, va=v0].
            String value = argument.toString().replace(argument.getClass().getSimpleName() + "[", "[");
            text.add(method.getParameters()[index].getName() + "=" + value);
        }
        return text.toString();
    }
}
