package dev.pagetwin.impl;

import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Rejection;
import java.util.Locale;

/**
 * The result of one step of the implementation, packed in a {@code long} to avoid allocation. The high 32 bits give the
 * kind of result, and the low 32 bits its payload:
 *
 * <ul>
 *   <li>{@link #OK}: success, with no payload.
 *   <li>Value: success, and the payload is the int that the step returns.
 *   <li>Rejected: the step was not possible in this state. The payload is the ordinal of a {@link Rejection}.
 *   <li>Failed: the step ran and returned an error. The payload is the ordinal of an {@link Errno}.
 * </ul>
 */
public final class ResultCode {
    public static final long OK = 0;

    private static final int KIND_SHIFT = 32;
    private static final int VALUE = 1;
    private static final int REJECTED = 2;
    private static final int FAILED = 3;
    private static final Rejection[] REJECTIONS = Rejection.values();
    private static final Errno[] ERRNOS = Errno.values();

    private ResultCode() {}

    public static long value(int value) {
        return pack(VALUE, value);
    }

    /** A precondition of the step does not hold, and the state is unchanged. */
    public static long rejected(Rejection reason) {
        return pack(REJECTED, reason.ordinal());
    }

    /** A failed step may have side effects, which its own documentation lists. */
    public static long failed(Errno errno) {
        return pack(FAILED, errno.ordinal());
    }

    public static boolean isValue(long outcome) {
        return kind(outcome) == VALUE;
    }

    /** @throws IllegalArgumentException unless {@link #isValue} */
    public static int value(long outcome) {
        return payload(outcome, VALUE);
    }

    public static boolean isRejected(long outcome) {
        return kind(outcome) == REJECTED;
    }

    /** @throws IllegalArgumentException unless {@link #isRejected} */
    public static Rejection rejection(long outcome) {
        return REJECTIONS[payload(outcome, REJECTED)];
    }

    public static boolean isFailed(long outcome) {
        return kind(outcome) == FAILED;
    }

    /** @throws IllegalArgumentException unless {@link #isFailed} */
    public static Errno errno(long outcome) {
        return ERRNOS[payload(outcome, FAILED)];
    }

    public static String text(long outcome) {
        return switch (kind(outcome)) {
            case VALUE -> Integer.toHexString(value(outcome));
            case REJECTED ->
                "rejected " + rejection(outcome).name().toLowerCase(Locale.ROOT).replace('_', '-');
            case FAILED -> "failed " + errno(outcome);
            default -> "ok";
        };
    }

    private static long pack(int kind, int payload) {
        return (long) kind << KIND_SHIFT | Integer.toUnsignedLong(payload);
    }

    private static int kind(long outcome) {
        return (int) (outcome >>> KIND_SHIFT);
    }

    private static int payload(long outcome, int kind) {
        if (kind(outcome) != kind) {
            throw new IllegalArgumentException("wrong kind of result: " + text(outcome));
        }
        return (int) outcome;
    }
}
