package dev.pagetwin.checker.bench.fullsize;

/**
 * An mm implementation under benchmark. Address space 0 exists; fork creates others. Addresses and lengths are in
 * pages. {@code page} and {@code slot} start a run of free page frames or swap slots.
 */
interface Side {
    /** Maps a private read-write VMA. */
    void mmap(int mm, int va, int len, boolean mte);

    /** A write fault for each page, which stores the value. */
    void populate(int mm, int va, int len, int page, int value);

    /** Tags every granule of a PROT_MTE range according to {@link Region1G#tag}. */
    void tag(int mm, int va, int len);

    void fork(int mm, int child);

    void exit(int mm);

    void munmap(int mm, int va, int len);

    /** Makes the range read-only. */
    void mprotect(int mm, int va, int len, boolean mte);

    void mremap(int mm, int va, int len, int to);

    /** Swaps out every page of the range. */
    void swapOut(int mm, int va, int len, int slot);

    /** A read fault for each page of the range. */
    void swapIn(int mm, int va, int len, int page);

    /** Swaps in every page on the swap device. */
    void swapoff(int page);

    /** Describes the mapping at an address and its page or slot, for comparing implementations. */
    String at(int mm, int va);
}
