package dev.pagetwin.checker.model.explore.core;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.core.StepDisabled;
import dev.pagetwin.spec.core.TaggedSwap;
import dev.pagetwin.spec.core.TaggedSwap.Address;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.StringJoiner;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** A step of the core with its arguments. The steps are the core's public methods that return nothing, so none can be forgotten. */
record CoreStep(String name, List<Object> arguments, MethodHandle method) {

    /** Each step with all its arguments within the bounds, in a fixed order. */
    static List<CoreStep> all(Bounds bounds) {
        List<CoreStep> steps = new ArrayList<>();
        Method[] methods = TaggedSwap.class.getDeclaredMethods();
        Arrays.sort(methods, Comparator.comparing(Method::getName));
        for (Method method : methods) {
            if (Modifier.isPublic(method.getModifiers()) && method.getReturnType() == void.class) {
                addBindings(new CoreStep(method.getName(), List.of(), handleOf(method)), bounds, steps);
            }
        }
        return steps;
    }

    private static MethodHandle handleOf(Method method) {
        try {
            return MethodHandles.lookup().unreflect(method);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(method + " is public", e);
        }
    }

    /** Gives the first open parameter each of its values. Parameter 0 is the state. */
    private static void addBindings(CoreStep partial, Bounds bounds, List<CoreStep> steps) {
        if (partial.method.type().parameterCount() == 1) {
            steps.add(partial);
            return;
        }
        for (Object value : values(partial.method.type().parameterType(1), bounds)) {
            List<Object> arguments = new ArrayList<>(partial.arguments);
            arguments.add(value);
            addBindings(
                    new CoreStep(partial.name, arguments, MethodHandles.insertArguments(partial.method, 1, value)),
                    bounds,
                    steps);
        }
    }

    private static List<? extends Object> values(Class<?> type, Bounds bounds) {
        return switch (type.getSimpleName()) {
            case "Address" -> CoreStates.addresses(bounds);
            case "MmId" -> bounds.mmIds();
            case "Va" -> bounds.vaIds();
            case "Pfn" -> bounds.pfns();
            case "SlotId" -> bounds.slotIds();
            case "int" -> IntStream.range(0, bounds.tags()).boxed().toList();
            default -> throw new IllegalStateException("a step of the core has a parameter of " + type);
        };
    }

    /** The state after this step, or null if the step may not run. The given state does not change. */
    @Nullable
    TaggedSwap after(TaggedSwap before) {
        TaggedSwap state = CoreStates.copy(before);
        try {
            method.invoke(state);
            return state;
        } catch (StepDisabled disabled) {
            return null;
        } catch (Error e) {
            throw e;
        } catch (Throwable e) {
            throw new IllegalStateException("the core's step " + this + " has thrown", e);
        }
    }

    /** The step as a call, such as {@code swapIn(A v0, p1)}. */
    @Override
    public String toString() {
        StringJoiner call = new StringJoiner(", ", name + "(", ")");
        for (Object argument : arguments) {
            call.add(argument instanceof Address address ? address.mm() + " " + address.va() : argument.toString());
        }
        return call.toString();
    }
}
