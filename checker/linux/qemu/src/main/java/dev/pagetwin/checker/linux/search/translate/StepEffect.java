package dev.pagetwin.checker.linux.search.translate;

import dev.pagetwin.checker.linux.oracle.PageTables;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The PTE state which shows that a triggered step happened. A kernel is free not to take the step, so missing evidence
 * is no bug.
 *
 * @param call the call after which it shows, from 1
 */
record StepEffect(String step, Kind kind, int call, int page) {
    /** The type bits of a descriptor. They are not zero in a present PTE, even with {@code PROT_NONE}. */
    private static final long TYPE = 3;

    private static final long BLOCK = 1;
    private static final long FRAME = (1L << 48) - (1 << 12);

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

    /** Returns whether the descriptors before and after the call show the step. Either is null if it was not read. */
    boolean shownBy(long @Nullable [] before, long @Nullable [] after) {
        if (after == null) {
            return false;
        }
        return switch (kind) {
            case RECLAIMED -> (after[page] & TYPE) == 0;
            case MIGRATED -> before != null && ((before[page] ^ after[page]) & FRAME) != 0;
            case CONTPTE -> PageTables.contiguous(after[page]);
            case PMD -> (after[page] & TYPE) == BLOCK;
        };
    }

    String absence() {
        return step + " did not happen: page " + page + " was not " + kind.text;
    }
}
