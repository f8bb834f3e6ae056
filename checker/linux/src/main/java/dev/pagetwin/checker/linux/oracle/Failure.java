package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.spec.syscall.Violation;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One way in which a kernel violated the specification.
 *
 * @param subject the function that crashed, the leak counter that leaked, or the gist of another report; else empty
 * @param call the call at which it showed, from 1; 0 if it showed before or after the calls
 * @param detail the kernel's report with its stack, or empty
 * @param mismatch the wrong value, if a process observed one
 * @param amount what each run leaks, in the unit of the leak counter; else 0
 */
public record Failure(
        Kind kind,
        String subject,
        int call,
        String message,
        String detail,
        Violation.@Nullable Mismatch mismatch,
        long amount) {

    /** The oracle that noticed. */
    public enum Source {
        OBSERVATION,
        /** The comparison with the kernel without the patch. */
        BASE,
        PAGE_TABLES,
        /** Those of the specification, on the state after a call. */
        INVARIANTS,
        LEAK,
        /** The specification's rules for page tables and TLBs. */
        MONITOR,
        /** The console, or the watchdog for stalls. */
        CRASH;

        /** Whether its failures name a kernel function, and have its stack. */
        public boolean inKernel() {
            return this == MONITOR || this == CRASH;
        }
    }

    /** What went wrong. The first seven are those of {@link Violation.Kind}. */
    public enum Kind {
        LOST_DATA(Source.OBSERVATION, "lost data"),
        LOST_TAGS(Source.OBSERVATION, "lost tags"),
        WRONG_DATA(Source.OBSERVATION, "wrong data"),
        WRONG_TAGS(Source.OBSERVATION, "wrong tags"),
        WRONG_FAULT(Source.OBSERVATION, "wrong fault"),
        WRONG_RESULT(Source.OBSERVATION, "wrong result"),
        WRONG_VMLCK(Source.OBSERVATION, "wrong VmLck"),
        PROCESS_DIED(Source.OBSERVATION, "process died"),
        /** A behaviour change. Its subject is the observable. It fails a run only if the user has claimed none. */
        CHANGE(Source.BASE, "changed"),
        /** See {@link Regression}. */
        REGRESSION(Source.BASE, ""),
        WRONG_PTE(Source.PAGE_TABLES, "wrong PTE"),
        LEAK(Source.LEAK, "leaked"),
        INVARIANT(Source.INVARIANTS, ""),
        BREACH(Source.MONITOR, ""),
        WARNING(Source.CRASH, "WARNING"),
        BUG(Source.CRASH, "BUG"),
        OOPS(Source.CRASH, "oops"),
        STALL(Source.CRASH, "stall"),
        /** Any other complaint on the console, a panic included. */
        REPORT(Source.CRASH, "");

        private final Source source;
        private final String text;

        Kind(Source source, String text) {
            this.source = source;
            this.text = text;
        }

        /** What precedes the subject in a title. */
        private String prefix() {
            return text.isEmpty() ? "" : text + (source == Source.CRASH ? " in " : " ");
        }
    }

    /** A failure that has no subject. */
    public static Failure of(Kind kind, int call, String message) {
        return new Failure(kind, "", call, message, "", null, 0);
    }

    static Failure of(Violation violation, int call, String remark) {
        Kind kind = Kind.valueOf(violation.mismatch().kind().name());
        return new Failure(kind, "", call, violation.getMessage() + remark, "", violation.mismatch(), 0);
    }

    /**
     * The inverse of {@link #source()} and {@link #title()}: a failure with that kind and subject, and nothing else.
     *
     * @throws IllegalArgumentException with what was found and what was expected
     */
    public static Failure titled(Source source, String title) {
        List<Kind> kinds =
                Stream.of(Kind.values()).filter(kind -> kind.source == source).toList();
        for (Kind kind : kinds) {
            if (title.equals(kind.text)) {
                return of(kind, 0, "");
            }
            if (title.startsWith(kind.prefix()) && (source != Source.OBSERVATION && source != Source.PAGE_TABLES)) {
                return new Failure(kind, title.substring(kind.prefix().length()), 0, "", "", null, 0);
            }
        }
        throw new IllegalArgumentException("found " + title + ", expected "
                + kinds.stream().map(kind -> kind.text).collect(Collectors.joining(", ")));
    }

    public Source source() {
        return kind.source;
    }

    /** Such as {@code lost tags} or {@code WARNING in unuse_pte}. */
    public String title() {
        return subject.isEmpty() ? kind.text : kind.prefix() + subject;
    }

    /** The one definition of "the same failure", for shrinking, grouping and comparing kernels. */
    public boolean sameAs(Failure other) {
        return kind == other.kind && subject.equals(other.subject);
    }

    /**
     * Whether this could be a security bug in a released kernel. Only a program that loses its own data or tags is
     * certainly harmless: any other value that it reads may be another owner's. A comparison needs a base that passes.
     */
    public boolean sensitive() {
        return crashed()
                || kind != Kind.LOST_DATA
                        && kind != Kind.LOST_TAGS
                        && kind != Kind.WRONG_RESULT
                        && source() != Source.BASE;
    }

    /** Whether the kernel has reported something or broken a TLB rule, as this failure or after it. */
    public boolean crashed() {
        return kind.source.inKernel() || !detail.isEmpty();
    }

    /** This failure of a repetition, as one of the first run. */
    Failure afterTheCalls() {
        return new Failure(kind, subject, 0, message, detail, null, amount);
    }

    /** This failure at another call, counted from 1. */
    public Failure at(int other) {
        return new Failure(kind, subject, other, message, detail, mismatch, amount);
    }

    Failure followedBy(Failure crash) {
        return withDetail(crash.text() + "\n" + crash.detail);
    }

    public Failure withDetail(String text) {
        return new Failure(kind, subject, call, message, text, mismatch, amount);
    }

    /** One line. */
    public String text() {
        return title() + (call > 0 ? " at call " + call : "") + ": " + message;
    }
}
