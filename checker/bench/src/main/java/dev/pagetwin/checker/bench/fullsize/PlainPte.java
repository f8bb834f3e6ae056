package dev.pagetwin.checker.bench.fullsize;

/** A page table entry of {@link PlainKernel}: a present PTE or a swap entry. */
sealed interface PlainPte {
    /** A PTE that maps the frame {@code pfn}. It is {@code tagged} if it has the MTE memory attribute. */
    record Present(int pfn, boolean writable, boolean tagged, boolean dirty, boolean young) implements PlainPte {}

    /** A swap entry. It is {@code exclusive} if its page belonged to this process alone. */
    record Swapped(int slot, boolean exclusive) implements PlainPte {}
}
