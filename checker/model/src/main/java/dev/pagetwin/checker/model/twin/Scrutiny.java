package dev.pagetwin.checker.model.twin;

/** How much a {@link StepChecker} looks at in a step that seems right. A step that seems wrong always gets every check. */
enum Scrutiny {
    /** The result, the page frames and the hardware events. Page tables, swap slots and leaks wait for a later step. */
    FRAMES,
    /** The whole state. If that is the specification's own, the invariants would say nothing about the design. */
    STATE,
    /** The whole state, and every invariant. */
    INVARIANTS
}
