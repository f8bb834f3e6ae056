package dev.pagetwin.checker.litmus.plan;

import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Something that a {@link Plan} reports. {@code value} is spelled as in a litmus test. Only a {@link Kind#LIMIT} has a
 * {@code limit}.
 */
public record Remark(Kind kind, String value, @Nullable PlanLimit limit) {
    /** The data or tag of an access that has faulted. */
    public static final String NOTHING = "-";

    /** A value that the model cannot tell. */
    public static final String UNKNOWN = "unknown";

    Remark(Kind kind, String value) {
        this(kind, value, null);
    }

    static Remark ofLimit(PlanLimit limit) {
        return new Remark(Kind.LIMIT, "", limit);
    }

    public enum Kind {
        /** What the call returns. The last remark counts, and without any the result is 0. */
        RESULT,
        /** How the access to one page or granule has ended. */
        SIGNAL,
        DATA,
        TAG,
        FAULT,
        /** The move's operation is an injected failure. */
        INJECTED,
        /** The call meets the remark's {@link PlanLimit}, and goes on. */
        LIMIT,
        /** The model cannot go on, since it lacks what the value names. */
        LACKS
    }
}
