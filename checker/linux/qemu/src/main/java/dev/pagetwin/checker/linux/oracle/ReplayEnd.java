package dev.pagetwin.checker.linux.oracle;

public enum ReplayEnd {
    /** Every call ran, and no oracle objected. */
    COMPLETED,
    /** An oracle objected. Triage has yet to say whose bug that is. */
    DIVERGED,
    /** The program ended early without a failure. */
    ABANDONED,
    /** The kernel cannot make the steps, or cannot show their effect. */
    NOT_APPLICABLE
}
