package dev.pagetwin.checker.design.guard;

import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A rule that intercepts a design's calls of some JDK methods, and runs other code in their place.
 *
 * @param type the class or interface that has the methods. The rule also covers its subtypes
 * @param methods matches either a method's name, or its name and parameter descriptors, such as {@code wait(J)}
 */
record CallGuard(Class<?> type, Pattern methods, Replacement replacement) {
    /** Runs in place of a call, and gives its result. */
    interface Replacement {
        /** @throws Throwable if the original method does, or the hook is aborted */
        @Nullable
        Object run(GuardedCall call) throws Throwable;
    }

    CallGuard(Class<?> type, String methods, Replacement replacement) {
        this(type, Pattern.compile(methods), replacement);
    }

    boolean matches(String name, String descriptor) {
        String parameters = descriptor.substring(0, descriptor.indexOf(')') + 1);
        return methods.matcher(name).matches()
                || methods.matcher(name + parameters).matches();
    }
}
