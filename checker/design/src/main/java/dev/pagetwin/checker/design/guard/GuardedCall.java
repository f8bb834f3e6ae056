package dev.pagetwin.checker.design.guard;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandleInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * An intercepted call from a user's design (the implementation under test) to a JDK method. A {@link CallGuard} runs in
 * place of the method. It gets this record, and decides whether and how the real call is made.
 *
 * @param method describes the JDK method
 * @param original invokes the JDK method
 * @param arguments the receiver, if there is one, followed by the arguments
 * @param place the file and line of the call
 */
record GuardedCall(MethodHandleInfo method, MethodHandle original, List<Object> arguments, String place) {
    /** Makes the real call, and returns its result. */
    @Nullable
    Object proceed() throws Throwable {
        return original.invokeWithArguments(arguments);
    }

    Object receiver() {
        return arguments.get(0);
    }

    /** The method's name for messages, such as {@code Math.random}. */
    String name() {
        return method.getDeclaringClass().getSimpleName() + "." + method.getName();
    }

    /**
     * The first argument after the receiver if it is an {@code int}, and otherwise 1. For example, a semaphore's
     * {@code acquire(3)} gives 3, and its {@code acquire()} gives 1.
     */
    int intArgumentOrOne() {
        return arguments.size() > 1 && arguments.get(1) instanceof Integer count ? count : 1;
    }

    /** Whether the last two arguments are a timeout and its unit, as in {@code tryLock(5, SECONDS)}. */
    boolean hasTimeout() {
        return method.getMethodType().lastParameterType() == TimeUnit.class;
    }

    /** The timeout in seconds. Requires {@link #hasTimeout}. */
    long timeoutSeconds() {
        TimeUnit unit = (TimeUnit) arguments.getLast();
        long timeout = (Long) arguments.get(arguments.size() - 2);
        return unit.toSeconds(timeout);
    }

    /** The same call with a timeout of 0. Requires {@link #hasTimeout}. */
    GuardedCall withZeroTimeout() {
        List<Object> changed = new ArrayList<>(arguments);
        changed.set(changed.size() - 2, 0L);
        return new GuardedCall(method, original, changed, place);
    }

    /**
     * Whether the call goes to the user's own implementation of the method, such as {@code lock()} of a lock class that
     * the user wrote. Such a call needs no guard, because the JDK calls inside the user's method are intercepted.
     */
    boolean isImplementedByUser() throws NoSuchMethodException {
        int kind = method.getReferenceKind();
        if (ClassOrigin.isInDesign(method.getDeclaringClass())) {
            return true;
        }
        boolean isVirtual = kind == MethodHandleInfo.REF_invokeVirtual || kind == MethodHandleInfo.REF_invokeInterface;
        if (!isVirtual || !ClassOrigin.isInDesign(receiver().getClass())) {
            return false;
        }
        // The receiver's class is the user's. Find out whether the user overrides the method or only inherits it.
        Class<?> implementer = receiver()
                .getClass()
                .getMethod(method.getName(), method.getMethodType().parameterArray())
                .getDeclaringClass();
        return ClassOrigin.isInDesign(implementer);
    }
}
