package dev.pagetwin.checker.design.trace;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Set;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

@SuppressWarnings("nullness") // Reflection passes null arguments and results on as they come.
record Invocation(Object proxy, Method method, @Nullable Object[] arguments) {
    private static final Set<String> CONSTANT_GETTERS = Set.of("savesAtUnmap", "scrubs", "geometry", "contPtes");

    record Completion(@Nullable Object result, @Nullable Throwable thrown) {
        boolean threw() {
            return thrown != null;
        }
    }

    static Object newProxy(Class<?>[] interfaces, Function<Invocation, Completion> handler) {
        return Proxy.newProxyInstance(Invocation.class.getClassLoader(), interfaces, (proxy, method, arguments) -> {
            if (method.getName().equals("equals")) {
                return proxy == arguments[0];
            }
            Completion completion =
                    handler.apply(new Invocation(proxy, method, arguments == null ? new Object[0] : arguments));
            if (completion.threw()) {
                throw completion.thrown();
            }
            return completion.result();
        });
    }

    String name() {
        return method.getName();
    }

    /** Whether the method only returns a constant, so that its calls are not worth recording. */
    boolean isConstantGetter() {
        return CONSTANT_GETTERS.contains(name());
    }

    Completion invokeOn(Object target) {
        try {
            return new Completion(method.invoke(target, arguments), null);
        } catch (InvocationTargetException e) {
            return new Completion(null, e.getCause());
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Runs the interface's default method on the proxy, so that the calls that it makes are intercepted too. */
    Completion invokeDefaultMethod() {
        try {
            return new Completion(InvocationHandler.invokeDefault(proxy, method, arguments), null);
        } catch (Throwable e) {
            return new Completion(null, e);
        }
    }
}
