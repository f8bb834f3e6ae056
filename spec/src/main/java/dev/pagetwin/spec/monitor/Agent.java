package dev.pagetwin.spec.monitor;

/** A page table walker with its own TLB. */
public enum Agent {
    /** The CPU that runs the step. */
    CPU,
    /** Another CPU that runs a thread of the process. A local flush does not reach it. */
    OTHER_CPU,
    /**
     * A device that shares the page tables (SVA), without hardware flag updates: it faults on an old PTE, or on a write
     * to a clean one. Flushes reach it only through an {@code mmu_notifier}.
     */
    DEVICE
}
