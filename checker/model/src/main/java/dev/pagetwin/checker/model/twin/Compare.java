package dev.pagetwin.checker.model.twin;

/** What is compared after each step. */
public enum Compare {
    /** Results, states, invariants, hardware event monitors and the implementation's internal consistency. */
    STATE,
    /** Only the return values of operations. */
    RESULTS
}
