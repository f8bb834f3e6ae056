package dev.pagetwin.checker.litmus.syscall;

import java.util.List;

/** Thrown when a call of a test program observes something on a real kernel that the specification does not allow. */
public final class Violation extends Exception {
    private static final long serialVersionUID = 1L;

    /** Lost data or tags read as 0; wrong ones read as anything else. */
    public enum Kind {
        LOST_DATA,
        LOST_TAGS,
        WRONG_DATA,
        WRONG_TAGS,
        WRONG_FAULT,
        WRONG_RESULT,
        /** The process's count of locked pages, {@code VmLck}, is wrong. */
        WRONG_VMLCK
    }

    /**
     * {@code page} counts from the call's first. {@code found} is a data byte, a tag, a fault's ordinal or a result, by
     * {@code kind}.
     */
    public record Mismatch(Kind kind, int page, int granule, long found, List<Long> allowed) {
        public Observation.Fault foundFault() {
            return Observation.Fault.values()[(int) found];
        }
    }

    private final transient Mismatch mismatch;
    private final int call;

    public Violation(Mismatch mismatch, String message) {
        this(mismatch, message, /* call= */ 0);
    }

    private Violation(Mismatch mismatch, String message, int call) {
        super(message, /* cause= */ null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
        this.mismatch = mismatch;
        this.call = call;
    }

    static Violation result(Kind kind, long found, long expected) {
        return new Violation(
                new Mismatch(kind, /* page= */ 0, /* granule= */ 0, found, List.of(expected)),
                "returned " + Errno.text(found) + ", expected " + Errno.text(expected));
    }

    static Violation fault(Call call, int page, Observation.Fault found, Observation.Fault expected) {
        return new Violation(
                new Mismatch(
                        Kind.WRONG_FAULT, page, /* granule= */ 0, found.ordinal(), List.of((long) expected.ordinal())),
                "page " + (call.firstPage() + page) + ": got " + text(found) + ", expected " + text(expected));
    }

    public static String text(Observation.Fault fault) {
        return switch (fault) {
            case NONE -> "no fault";
            case SIGSEGV, SIGBUS -> fault.name();
            case TAG_CHECK -> "a tag check fault";
            case ERROR -> "an error";
        };
    }

    public Violation inCall(int index) {
        return new Violation(mismatch, getMessage(), index);
    }

    public Mismatch mismatch() {
        return mismatch;
    }

    /** From 0, within the calls that were judged together: one race, or a program that two kernels have run. */
    public int call() {
        return call;
    }

    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }
}
