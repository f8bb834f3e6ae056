package dev.pagetwin.checker.linux.oracle;

import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The end of a crash's message, as in {@code ", while reading /proc/slabinfo"}. A replay must read that file again, and
 * a counterexample stores the path only here.
 */
public final class CounterFileRemark {
    private static final String WHILE_READING = ", while reading ";

    private CounterFileRemark() {}

    static String appendTo(String message, String path) {
        return message + WHILE_READING + path;
    }

    public static @Nullable String pathIn(String message) {
        int start = message.lastIndexOf(WHILE_READING);
        return start < 0 ? null : safePathOrNull(message.substring(start + WHILE_READING.length()));
    }

    /** Returns a path only if it is absolute and needs no quoting in C, such as {@code /proc/slabinfo}. */
    static @Nullable String safePathOrNull(String path) {
        return path.matches("/[\\w/.-]+") ? path : null;
    }
}
