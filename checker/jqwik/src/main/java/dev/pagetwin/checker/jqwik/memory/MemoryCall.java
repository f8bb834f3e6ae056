package dev.pagetwin.checker.jqwik.memory;

import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.Memory;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A call of a method of {@link Memory}. It runs by reflection, so what is printed is what has run. */
record MemoryCall(String name, List<Object> arguments) {
    /** The outcome of a void method that returns. */
    static final String DONE = "no refusal";

    private static final Map<String, Method> METHODS =
            Stream.of(Memory.class.getMethods()).collect(Collectors.toMap(Method::getName, method -> method));

    /** @param highBits bits beyond every page number, or above the tag */
    record Pointer(int page, int offset, int tag, long highBits) {
        long value() {
            return Memory.pointer(page, offset, tag) | highBits;
        }

        Pointer at(int otherPage) {
            return new Pointer(otherPage, offset, tag, highBits);
        }

        Pointer with(long otherHighBits) {
            return new Pointer(page, offset, tag, otherHighBits);
        }

        @Override
        public String toString() {
            String java = "Memory.pointer(" + page + ", " + offset + ", " + tag + ")";
            return highBits == 0 ? java : java + " | 0x" + Long.toHexString(highBits) + "L";
        }
    }

    enum Role {
        PID,
        PAGE,
        LENGTH,
        POINTER,
        OTHER
    }

    static MemoryCall of(String name, Object... arguments) {
        return new MemoryCall(name, List.of(arguments));
    }

    /** Returns a number, {@link #DONE}, or the reason of a refusal. Other exceptions pass through. */
    Object runOn(Memory memory) {
        Object[] values = new Object[arguments.size()];
        for (int i = 0; i < values.length; i++) {
            values[i] = arguments.get(i) instanceof Pointer pointer ? pointer.value() : arguments.get(i);
        }
        Method method = METHODS.get(name);
        if (method == null) {
            throw new IllegalStateException("Memory has no method " + name);
        }
        try {
            Object result = method.invoke(memory, values);
            return result == null ? DONE : result;
        } catch (InvocationTargetException e) {
            if (e.getCause() instanceof Memory.Refused refused) {
                return refused.reason();
            }
            throw CaughtExceptions.rethrow(Objects.requireNonNullElse(e.getCause(), e));
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    Role role(int index) {
        return switch (arguments.get(index)) {
            case Pointer _ -> Role.POINTER;
            case Integer _ when index == 0 || name.equals("fork") -> Role.PID;
            case Integer _ -> index % 2 == 1 ? Role.PAGE : Role.LENGTH;
            default -> Role.OTHER;
        };
    }

    int number(int index) {
        return (Integer) arguments.get(index);
    }

    MemoryCall with(int index, Object argument) {
        List<Object> changed = new ArrayList<>(arguments);
        changed.set(index, argument);
        return new MemoryCall(name, changed);
    }

    /** A Java statement that makes the call, and fails unless it has this outcome. */
    String statement(Object outcome) {
        String call = arguments.stream()
                .map(argument -> switch (argument) {
                    case Prot prot -> "Prot." + prot;
                    case Byte value -> "(byte) " + value;
                    default -> argument.toString();
                })
                .collect(Collectors.joining(", ", "memory." + name + "(", ")"));
        return switch (outcome) {
            case Memory.Reason reason ->
                "MemoryContract.expectRefusal(Memory.Reason." + reason + ", () -> " + call + ");";
            case Number number -> "MemoryContract.expect(" + number + ", " + call + ");";
            default -> call + ";";
        };
    }
}
