package dev.pagetwin.checker.design.guard;

import dev.pagetwin.checker.model.guard.CodeOrigin;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandleInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A design's call of a JDK method that a {@link CallGuard} has intercepted.
 *
 * @param arguments the receiver, if there is one, and the arguments
 * @param place the file and line of the call
 */
record GuardedCall(MethodHandleInfo method, MethodHandle original, List<Object> arguments, String place) {
    /** Makes the call. */
    @Nullable
    Object proceed() throws Throwable {
        return original.invokeWithArguments(arguments);
    }

    Object receiver() {
        return arguments.get(0);
    }

    /** The method as a message names it, such as {@code Math.random}. */
    String name() {
        return method.getDeclaringClass().getSimpleName() + "." + method.getName();
    }

    /** The first argument after the receiver if it is an {@code int}, such as a number of permits; else 1. */
    int intArgumentOrOne() {
        return arguments.size() > 1 && arguments.get(1) instanceof Integer count ? count : 1;
    }

    /** Whether the last arguments are a timeout and its unit. */
    boolean hasTimeout() {
        return method.getMethodType().lastParameterType() == TimeUnit.class;
    }

    long timeoutSeconds() {
        int last = arguments.size() - 1;
        return ((TimeUnit) arguments.get(last)).toSeconds((Long) arguments.get(last - 1));
    }

    GuardedCall withZeroTimeout() {
        List<Object> changed = new ArrayList<>(arguments);
        changed.set(changed.size() - 2, 0L);
        return new GuardedCall(method, original, changed, place);
    }

    /**
     * Whether the call goes to the user's own implementation of the method, such as {@code lock()} of a lock class that
     * the user wrote. That code is rewritten itself, and needs no guard.
     */
    boolean isImplementedByUser() throws NoSuchMethodException {
        int kind = method.getReferenceKind();
        Class<?> implementer = method.getDeclaringClass();
        boolean isVirtual = kind == MethodHandleInfo.REF_invokeVirtual || kind == MethodHandleInfo.REF_invokeInterface;
        if (isVirtual
                && !CodeOrigin.isInDesign(implementer)
                && CodeOrigin.isInDesign(receiver().getClass())) {
            implementer = receiver()
                    .getClass()
                    .getMethod(method.getName(), method.getMethodType().parameterArray())
                    .getDeclaringClass();
        }
        return CodeOrigin.isInDesign(implementer);
    }
}
