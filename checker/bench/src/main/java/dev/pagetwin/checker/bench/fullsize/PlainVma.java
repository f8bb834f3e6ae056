package dev.pagetwin.checker.bench.fullsize;

import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The attributes of a VMA in {@link PlainKernel}, which are stored for each of its pages.
 *
 * @param mte whether the VMA has {@code PROT_MTE}, so that its pages have tags
 * @param locked whether the VMA is mlocked
 * @param offset the offset in a shared file, or null for private memory
 */
record PlainVma(
        boolean readable,
        boolean writable,
        boolean mte,
        boolean locked,
        @Nullable Integer offset) {
    boolean isShared() {
        return offset != null;
    }

    /** The copy that a child gets, which does not inherit mlock. */
    PlainVma unlocked() {
        return new PlainVma(readable, writable, mte, /* locked= */ false, offset);
    }
}
