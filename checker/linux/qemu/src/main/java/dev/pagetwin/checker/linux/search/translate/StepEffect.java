package dev.pagetwin.checker.linux.search.translate;

import dev.pagetwin.checker.linux.oracle.PageTables;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The evidence, in one descriptor, that the kernel has taken a provoked step. A kernel is free not to, so missing
 * evidence makes the replay a SKIP, and is no bug.
 *
 * @param call the number of the call after which the evidence must show, counted from 1
 */
record StepEffect(String step, Kind kind, int call, int page) {
    /** Not zero in a present PTE, even with {@code PROT_NONE}. */
    private static final long TYPE_MASK = 3;

    private static final long TYPE_BLOCK = 1;

    private static final long FRAME_MASK = (1L << 48) - (1 << 12);

    enum Kind {
        RECLAIMED("reclaimed"),
        /** The frame has changed since the previous call, which the same process must have made. */
        MIGRATED("migrated"),
        CONTPTE("mapped by a contpte block"),
        PMD("mapped by a PMD");

        private final String text;

        Kind(String text) {
            this.text = text;
        }
    }

    /** Either array is null if it was not read. */
    boolean isShownBy(long @Nullable [] before, long @Nullable [] after) {
        if (after == null) {
            return false;
        }
        return switch (kind) {
            case RECLAIMED -> (after[page] & TYPE_MASK) == 0;
            case MIGRATED -> before != null && ((before[page] ^ after[page]) & FRAME_MASK) != 0;
            case CONTPTE -> PageTables.isContiguous(after[page]);
            case PMD -> (after[page] & TYPE_MASK) == TYPE_BLOCK;
        };
    }

    String describeAbsence() {
        return step + " did not happen: page " + page + " was not " + kind.text;
    }
}
