package dev.pagetwin.checker.litmus.syscall.page;

import org.checkerframework.checker.nullness.qual.Nullable;

/** One value that a {@link Page} may have. {@code anon} is null if the address shows the file's page. */
public record PageValue(@Nullable Content anon, boolean lazyFree, boolean writeProtected) {
    private static final PageValue ZERO = written(Content.ZERO);
    private static final PageValue FILE = new PageValue(null, /* lazyFree= */ false, /* writeProtected= */ false);

    /** The value behind an empty PTE. */
    public static PageValue fresh(Vma vma) {
        return vma.fileBacked() ? FILE : ZERO;
    }

    public static PageValue written(Content content) {
        return new PageValue(content, /* lazyFree= */ false, /* writeProtected= */ false);
    }

    public PageValue withWriteProtection(boolean on) {
        return new PageValue(anon, lazyFree, on);
    }

    /** With no anonymous contents, or only zeros, the page's PTE may be empty. */
    public boolean hasNoPrivateData() {
        return anon == null || Content.ZERO.equals(anon);
    }

    public boolean showsFile() {
        return anon == null;
    }
}
