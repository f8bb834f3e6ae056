package dev.pagetwin.checker.bench.fullsize;

/**
 * One of the memory managers that the benchmark compares. Process {@code mm} 0 exists at the start, and fork creates
 * others. Addresses ({@code va}) and lengths count pages. {@code firstPfn} and {@code firstSlot} are the first of
 * the consecutive free page frames or swap slots that a call is to use.
 */
interface MemoryManager {
    /** Maps a private read-write VMA. */
    void mmap(int mm, int va, int len, boolean mte);

    /** A write fault for each page, which stores the value. */
    void populate(int mm, int va, int len, int firstPfn, int value);

    /** Tags every granule of a PROT_MTE range according to {@link BenchmarkProcess#patternTagAt}. */
    void setTagPattern(int mm, int va, int len);

    void fork(int mm, int child);

    void exit(int mm);

    void munmap(int mm, int va, int len);

    /** Makes the range read-only. */
    void mprotect(int mm, int va, int len, boolean mte);

    void mremap(int mm, int va, int len, int to);

    /** Swaps out every page of the range. */
    void swapOut(int mm, int va, int len, int firstSlot);

    /** A read fault for each page of the range. */
    void swapIn(int mm, int va, int len, int firstPfn);

    /** Swaps in every page on the swap device. */
    void swapoff(int firstPfn);

    /** Describes the mapping at an address and its page or slot, as a {@link MappingText}. */
    String describe(int mm, int va);
}
