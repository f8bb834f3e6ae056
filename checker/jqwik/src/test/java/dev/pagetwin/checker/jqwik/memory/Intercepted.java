package dev.pagetwin.checker.jqwik.memory;

import dev.pagetwin.spec.memory.Memory;
import dev.pagetwin.spec.memory.Memory.Limits;
import dev.pagetwin.spec.memory.MemorySpecification;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.function.Function;

/** A call that a wrapper may pass on to its specification. */
record Intercepted(MemorySpecification specification, Method method, Object[] arguments) {
    /** The specification with one change. As a proxy, it gets only single accesses. */
    static Memory wrap(Limits limits, Function<Intercepted, Object> wrapper) {
        return wrap(Memory.class, limits, wrapper);
    }

    static Memory wrap(Class<? extends Memory> type, Limits limits, Function<Intercepted, Object> wrapper) {
        MemorySpecification specification = new MemorySpecification(limits);
        return (Memory) Proxy.newProxyInstance(
                Memory.class.getClassLoader(),
                new Class<?>[] {type},
                (_, method, arguments) -> wrapper.apply(new Intercepted(specification, method, arguments)));
    }

    String name() {
        return method.getName();
    }

    boolean is(String name) {
        return name().equals(name);
    }

    int number(int index) {
        return (Integer) arguments[index];
    }

    long pointer() {
        return (Long) arguments[1];
    }

    Object proceed() {
        return makeOn(specification);
    }

    Object makeOn(Memory memory) {
        try {
            return method.invoke(memory, arguments);
        } catch (InvocationTargetException e) {
            throw (RuntimeException) e.getCause();
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }
}
