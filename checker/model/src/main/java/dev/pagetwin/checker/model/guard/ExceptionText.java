package dev.pagetwin.checker.model.guard;

/**
 * Describes an exception of the code under test in one line, for reports and counterexample files.
 *
 * <p>Once an exception such as a {@code NullPointerException} is frequent, JIT-compiled code throws it without a
 * message. So the {@link #stableText} of such an exception is only its class name, which is the same in every run.
 */
public final class ExceptionText {
    private ExceptionText() {}

    /** The exception's text for a counterexample file, independent of JIT state. */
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
     * The class name with which the {@link #stableText} begins, or empty if it begins with none. A name that is not
     * ASCII gives an empty result too, because a counterexample file cannot record it.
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
