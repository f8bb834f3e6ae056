package dev.pagetwin.checker.litmus.syscall.page;

import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One value that a {@link Page} may have.
 *
 * @param anon the content of the process's own anonymous page, or null if the address shows the file's page
 * @param lazyFree whether reclaim may discard the page ({@code MADV_FREE})
 * @param writeProtected whether userfaultfd has write-protected the page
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

    /** Whether the page has no anonymous contents, or only zeros. Then its PTE may be empty. */
    public boolean hasNoPrivateData() {
        return anon == null || Content.ZERO.equals(anon);
    }

    /** Whether the address shows the file's page, and no private copy. */
    public boolean showsFile() {
        return anon == null;
    }
}
