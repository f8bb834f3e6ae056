package dev.pagetwin.spec.op;

/** The initiator of a step. */
public enum Actor {
    /** User space, by a system call or an access. */
    PROGRAM,
    /** User space, by a read that changes no state. */
    OBSERVATION,
    /** The kernel, handling a fault, continuing a call or acting on its own. */
    KERNEL
}
