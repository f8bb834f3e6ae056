package dev.pagetwin.checker.litmus.syscall;

/** What a call reports, and how Linux runs it, which {@link RaceLinearizability} needs to know. */
enum CallFlag {
    /** The call fills empty pages, and its result tells which pages were empty. */
    FILLS,
    /** The kernel copies the granule with several instructions, so another access can tear it. */
    TEARS,
    /** A pipe, a dma-buf or a bio holds the page itself, and uses it after another call may have replaced it. */
    HOLDS_PAGE,
    /** The access goes through the process's KVM guest, which has one vCPU. */
    BY_GUEST,
    /** The access reports the data of a mapped granule. */
    READS_DATA,
    /** The access reports tags. */
    READS_TAGS
}
