package dev.pagetwin.checker.litmus.syscall;

/** What a call reports, and how Linux runs it, which {@link RaceLinearizability} needs to know. */
enum CallFlag {
    /** The call fills empty pages, and its result tells which pages were empty. */
    FILLS_EMPTY_PAGES,
    /** The kernel copies the granule with several instructions, so another access can tear it. */
    COPIES_IN_PIECES,
    /** A pipe, a dma-buf or a bio holds the page itself, and uses it after another call may have replaced it. */
    USES_PAGE_LATER,
    /** The access goes through the process's KVM guest, which has one vCPU. */
    BY_GUEST,
    /** The access reports the data of a mapped granule. */
    READS_MAPPED_DATA,
    /** The access reports tags. */
    READS_TAGS
}
