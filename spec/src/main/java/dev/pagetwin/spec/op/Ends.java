package dev.pagetwin.spec.op;

/** The kind of activity that an operation may complete. */
public enum Ends {
    NOTHING,
    /** A system call or fault. */
    CALL,
    /** Work such as reclaim of a folio, a pin or a swapoff. Some steps of calls and faults count as this too. */
    WORK,
    /** A process or a mapping. */
    MEMORY
}
