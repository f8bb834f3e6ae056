package dev.pagetwin.checker.litmus.plan;

import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Something that a {@link Plan} reports while it runs, such as the call's result or the data that it has read.
 *
 * @param value spelled as in a litmus test, such as {@code EINVAL}
 * @param limit the limit of a {@link Kind#LIMIT} remark; null for the other kinds
 */
public record Remark(Kind kind, String value, @Nullable PlanLimit limit) {
    /** The data or tag of an access that has faulted. */
    public static final String NOTHING = "-";

    /** A value that the model cannot tell. */
    public static final String UNKNOWN = "unknown";

    /** A remark of any kind but {@link Kind#LIMIT}. */
    Remark(Kind kind, String value) {
        this(kind, value, null);
    }

    /** The remark that the call meets a limit. */
    static Remark ofLimit(PlanLimit limit) {
        return new Remark(Kind.LIMIT, "", limit);
    }

    /** What a remark is about. */
    public enum Kind {
        /** What the call returns. The last remark counts, and without any the result is 0. */
        RESULT,
        /** How the access to one page or granule has ended. */
        SIGNAL,
        DATA,
        TAG,
        /** The access takes a page fault. */
        FAULT,
        /** The move's operation is an injected failure. */
        INJECTED,
        /** The call meets the remark's {@link PlanLimit}, and goes on. */
        LIMIT,
        /** The model cannot go on, since it lacks what the value names. */
        LACKS
    }
}
