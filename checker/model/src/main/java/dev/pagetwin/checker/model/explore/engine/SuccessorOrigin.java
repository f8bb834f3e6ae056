package dev.pagetwin.checker.model.explore.engine;

/**
 * Packs how a successor was reached into a long: the parent's index in its chunk (the top 28 bits), the successor's
 * ordinal (24 bits), and the action (12 bits).
 */
final class SuccessorOrigin {
    private static final int ACTION_BITS = 12;
    private static final int ORDINAL_BITS = 24;
    static final int MAX_TRANSITIONS = 1 << ORDINAL_BITS;

    private SuccessorOrigin() {}

    static long pack(int parentIndex, int ordinal, int action) {
        return ((long) parentIndex << ORDINAL_BITS | ordinal) << ACTION_BITS | action;
    }

    static int parentIndexOf(long origin) {
        return (int) (origin >>> (ACTION_BITS + ORDINAL_BITS));
    }

    static int ordinalOf(long origin) {
        return (int) (origin >>> ACTION_BITS) & (MAX_TRANSITIONS - 1);
    }

    static int actionOf(long origin) {
        return (int) origin & ((1 << ACTION_BITS) - 1);
    }
}
