package dev.pagetwin.spec.id;

/** What another CPU does to a PTE without the page table lock, while a step runs. */
public enum RacingAccess {
    /** A load, for which hardware makes the PTE young. */
    LOAD,
    /** A store of the value that is already there, for which hardware makes the PTE young and dirty. */
    STORE,
    /** GUP-fast calls {@code ptep_get_lockless}. */
    GUP
}
