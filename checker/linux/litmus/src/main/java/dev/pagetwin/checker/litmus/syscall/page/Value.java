package dev.pagetwin.checker.litmus.syscall.page;

import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One value that a page of a process may have.
 *
 * @param anon the anonymous page, or null if it sees the file
 * @param lazyFree reclaim may discard it ({@code MADV_FREE})
 * @param writeProtected by userfaultfd
 */
public record Value(@Nullable Content anon, boolean lazyFree, boolean writeProtected) {
    private static final Value ZERO = written(Content.ZERO);
    private static final Value FILE = new Value(null, /* lazyFree= */ false, /* writeProtected= */ false);

    /** The value behind an empty PTE. */
    public static Value fresh(Vma vma) {
        return vma.fileBacked() ? FILE : ZERO;
    }

    public static Value written(Content content) {
        return new Value(content, /* lazyFree= */ false, /* writeProtected= */ false);
    }

    public Value protect(boolean on) {
        return new Value(anon, lazyFree, on);
    }
}
