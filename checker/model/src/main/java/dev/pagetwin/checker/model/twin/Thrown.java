package dev.pagetwin.checker.model.twin;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Describes exceptions thrown by designs. The JIT omits the message and stack trace of frequent exceptions, so the last
 * known source location of each is cached.
 */
public final class Thrown {
    private static final Map<String, String> PLACES = new ConcurrentHashMap<>();

    private Thrown() {}

    /** The exception's text for a counterexample file, independent of JIT state. */
    static String text(Throwable e) {
        String text = e instanceof HangDetector.Hang
                ? message(e)
                : e.getClass().getSimpleName() + (thrownByJvm(e) ? "" : ": " + message(e));
        String place = place(e);
        if (place != null) {
            PLACES.put(text, place);
        }
        return text;
    }

    /** The source location of a crash, such as {@code MyTags.java:31, in swapRestore: ...}, or null. */
    public static @Nullable String where(Divergence divergence) {
        return divergence.failure() != FailureClass.CRASH
                        || divergence.differences().isEmpty()
                ? null
                : PLACES.get(divergence.differences().get(0).impl());
    }

    /** The innermost stack frame in user code, with the exception's message; null if there is none. */
    public static @Nullable String place(Throwable e) {
        for (StackTraceElement frame : e.getStackTrace()) {
            String type = frame.getClassName();
            boolean ours = type.startsWith("dev.pagetwin.checker.") && !type.equals(HangDetector.class.getName());
            if (ours || type.startsWith("run.endive.")) {
                return null;
            }
            if (isForeign(frame)) {
                String place = frame.getFileName() + ":" + frame.getLineNumber();
                String typePrefix = thrownByJvm(e) && e.getMessage() != null
                        ? ""
                        : e.getClass().getSimpleName() + ": ";
                return e instanceof HangDetector.Hang
                        ? place + ": " + message(e)
                        : place + ", in " + frame.getMethodName() + ": " + typePrefix + message(e);
            }
        }
        return null;
    }

    /** Whether the frame is in user code, outside the JDK and pagetwin. */
    static boolean isForeign(StackTraceElement frame) {
        return !frame.getClassName().matches("(java|javax|jdk|sun|dev\\.pagetwin)\\..*");
    }

    private static String message(Throwable e) {
        return String.valueOf(e.getMessage()).lines().findFirst().orElse("");
    }

    /** Whether the JVM throws this exception implicitly; if so, JIT-compiled code may omit its message. */
    private static boolean thrownByJvm(Throwable e) {
        return e instanceof ArrayIndexOutOfBoundsException
                || e instanceof NullPointerException
                || e instanceof ArithmeticException
                || e instanceof ArrayStoreException
                || e instanceof ClassCastException;
    }
}
