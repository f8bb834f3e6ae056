package dev.pagetwin.checker.design.guard;

import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A guard: code that runs in place of a design's calls of some JDK methods of {@code type} and its subtypes.
 * {@code methods} matches a name, or a name with parameter descriptors, such as {@code wait(J)}.
 */
record CallGuard(Class<?> type, Pattern methods, Replacement replacement) {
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
