package dev.pagetwin.checker.model.guard;

/**
 * Describes an exception in one line. JIT-compiled code throws a frequent {@code NullPointerException} and the like
 * without a message, so their {@link #stableText} is only the class name, which is the same in every run.
 */
public final class ExceptionText {
    private ExceptionText() {}

    public static String stableText(Throwable e) {
        if (e instanceof LockRules.Violation violation) {
            return violation.brief();
        }
        if (e instanceof HangDetector.Hang) {
            return firstLineOfMessage(e);
        }
        return isThrownByJvm(e) ? e.getClass().getSimpleName() : typeAndMessage(e);
    }

    /**
     * Empty if the {@link #stableText} begins with no class name, or with a non-ASCII one, which a file cannot record.
     */
    public static String stableType(Throwable e) {
        if (e instanceof LockRules.Violation || e instanceof HangDetector.Hang) {
            return "";
        }
        String name = e.getClass().getSimpleName();
        return name.chars().allMatch(c -> c < 128) ? name : "";
    }

    static String typeAndMessage(Throwable e) {
        return e.getClass().getSimpleName() + (e.getMessage() == null ? "" : ": " + firstLineOfMessage(e));
    }

    static String firstLineOfMessage(Throwable e) {
        return String.valueOf(e.getMessage()).lines().findFirst().orElse("");
    }

    /** Whether the JVM throws this exception implicitly; if so, JIT-compiled code may omit its message. */
    static boolean isThrownByJvm(Throwable e) {
        return e instanceof ArrayIndexOutOfBoundsException
                || e instanceof NullPointerException
                || e instanceof ArithmeticException
                || e instanceof ArrayStoreException
                || e instanceof ClassCastException;
    }
}
