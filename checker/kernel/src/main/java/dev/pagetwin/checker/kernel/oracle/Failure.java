package dev.pagetwin.checker.kernel.oracle;

import dev.pagetwin.spec.syscall.Violation;
import java.util.Locale;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One way in which a kernel violated the specification.
 *
 * @param title what must stay the same while a program is shrunk, such as {@code lost tags} or {@code WARNING in unuse_pte}
 * @param call the call at which it showed, from 1; 0 if that is not known
 * @param detail the kernel's report with its stack, or empty
 * @param mismatch the wrong value, if a process observed one
 */
public record Failure(
        Source source, String title, int call, String message, String detail, Violation.@Nullable Mismatch mismatch) {
    /** The oracle that noticed. */
    public enum Source {
        OBSERVATION,
        PAGE_TABLES,
        LEAK,
        /** A WARN, BUG, oops or stall. */
        CRASH
    }

    public static Failure of(Source source, String title, int call, String message) {
        return new Failure(source, title, call, message, "", null);
    }

    public static Failure of(Violation violation, int call) {
        String title = violation
                .mismatch()
                .kind()
                .name()
                .toLowerCase(Locale.ROOT)
                .replace('_', ' ')
                .replace("vmlck", "VmLck");
        return new Failure(Source.OBSERVATION, title, call, violation.getMessage(), "", violation.mismatch());
    }

    /**
     * Whether this could be a security bug in a released kernel. Only a program that loses its own data or tags is
     * certainly harmless: any other value that it reads may be another owner's.
     */
    public boolean sensitive() {
        return mismatch == null
                || crashed()
                || !Set.of(Violation.Kind.LOST_DATA, Violation.Kind.LOST_TAGS, Violation.Kind.WRONG_RESULT)
                        .contains(mismatch.kind());
    }

    /** Whether the kernel itself reported something, as this failure or after it. */
    public boolean crashed() {
        return source == Source.CRASH || !detail.isEmpty();
    }

    /**
     * Whether the base's failure on the same program clears a patch of this one. Titles alone cannot decide: a patch may
     * rename a function or resize an object, and stale memory decides whether a value is lost or wrong.
     */
    public boolean excusedBy(Failure onBase) {
        if (onBase.crashed()) {
            // A bug that corrupts the kernel shows in many ways, and its program must stay private.
            return true;
        }
        return source == onBase.source
                && switch (source) {
                    case CRASH, PAGE_TABLES -> true;
                    case LEAK -> subject().equals(onBase.subject());
                    case OBSERVATION -> onBase.call <= call || subject().equals(onBase.subject());
                };
    }

    /** Whether the kernel only warned, and went on. */
    public boolean warning() {
        return title.startsWith("WARNING in");
    }

    private String subject() {
        return title.replaceAll("^(lost|wrong) |\\d+k?", "");
    }

    Failure followedBy(Failure crash) {
        return new Failure(source, title, call, message, crash.text() + "\n" + crash.detail, mismatch);
    }

    public Failure withDetail(String text) {
        return new Failure(source, title, call, message, text, mismatch);
    }

    /** One line. */
    public String text() {
        return title + (call > 0 ? " at call " + call : "") + ": " + message;
    }
}
