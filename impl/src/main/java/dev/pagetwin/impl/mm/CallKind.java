package dev.pagetwin.impl.mm;

/** The system call or page fault in progress in an address space. */
public enum CallKind {
    NONE,
    /** munmap, MADV_DONTNEED or exit. */
    ZAPPING,
    /** fork, in the parent. */
    FORKING,
    PROTECTING,
    /** mremap to a new address. */
    MOVING,
    /** A write fault that has copied a page. */
    COPYING,
    /** A fault on a swap entry. */
    SWAPPING_IN,
    /** A swap-in fault that has freed the slot but not yet installed the PTE. */
    INSTALLING,
    /** A THP collapse that has locked its source pages. */
    COLLAPSING,
    /** {@code PTRACE_POKEMTETAGS} has written a tag and still holds a page reference. */
    POKING,
    /** A fault that holds a folio reference and is reserving its tag storage. */
    RESERVING
}
