package dev.pagetwin.checker.design.guard;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandleInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * An intercepted call of a JDK method. {@code arguments} begins with the receiver, if any. {@code place} is a file and
 * line.
 */
record GuardedCall(MethodHandleInfo method, MethodHandle original, List<Object> arguments, String place) {
    @Nullable
    Object proceed() throws Throwable {
        return original.invokeWithArguments(arguments);
    }

    Object receiver() {
        return arguments.get(0);
    }

    String name() {
        return method.getDeclaringClass().getSimpleName() + "." + method.getName();
    }

    /** For example, a semaphore's {@code acquire(3)} gives 3, and its {@code acquire()} gives 1. */
    int intArgumentOrOne() {
        return arguments.size() > 1 && arguments.get(1) instanceof Integer count ? count : 1;
    }

    boolean hasTimeout() {
        return method.getMethodType().lastParameterType() == TimeUnit.class;
    }

    /** Requires {@link #hasTimeout}. */
    long timeoutSeconds() {
        TimeUnit unit = (TimeUnit) arguments.getLast();
        long timeout = (Long) arguments.get(arguments.size() - 2);
        return unit.toSeconds(timeout);
    }

    /** Requires {@link #hasTimeout}. */
    GuardedCall withZeroTimeout() {
        List<Object> changed = new ArrayList<>(arguments);
        changed.set(changed.size() - 2, 0L);
        return new GuardedCall(method, original, changed, place);
    }

    /** A call of the user's own lock class needs no guard, because the JDK calls inside it are intercepted. */
    boolean isImplementedByUser() throws NoSuchMethodException {
        int kind = method.getReferenceKind();
        if (ClassOrigin.isInDesign(method.getDeclaringClass())) {
            return true;
        }
        boolean isVirtual = kind == MethodHandleInfo.REF_invokeVirtual || kind == MethodHandleInfo.REF_invokeInterface;
        if (!isVirtual || !ClassOrigin.isInDesign(receiver().getClass())) {
            return false;
        }
        Class<?> implementer = receiver()
                .getClass()
                .getMethod(method.getName(), method.getMethodType().parameterArray())
                .getDeclaringClass();
        return ClassOrigin.isInDesign(implementer);
    }
}
