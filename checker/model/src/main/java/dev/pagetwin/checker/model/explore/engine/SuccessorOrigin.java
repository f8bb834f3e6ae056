package dev.pagetwin.checker.model.explore.engine;

/**
 * Packs the <em>origin</em> of a successor state, which says how the search has reached it, into one long.
 *
 * <ul>
 *   <li>The top 28 bits are the index of the parent state in its chunk, an array of states that are expanded together.
 *   <li>The next 24 bits are the <em>ordinal</em>: 0 for the parent's first successor, and so on.
 *   <li>The low 12 bits are the <em>action</em>: a number for the kind of step that was taken.
 * </ul>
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
