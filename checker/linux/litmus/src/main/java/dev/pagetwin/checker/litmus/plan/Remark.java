package dev.pagetwin.checker.litmus.plan;

/**
 * Something that a {@link Plan} reports while it runs, such as the call's result or the data that it has read.
 *
 * @param value spelled as in a litmus test, such as {@code EINVAL}
 */
public record Remark(Kind kind, String value) {
    /** The data or tag of an access that has faulted. */
    public static final String NOTHING = "-";

    /** A value that the model cannot tell. */
    public static final String UNKNOWN = "unknown";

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
        /** The call meets the {@link PlanLimit} that the value names, and goes on. */
        LIMIT,
        /** The model cannot go on, since it lacks what the value names. */
        LACKS
    }
}
