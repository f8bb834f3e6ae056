package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Va;

/**
 * The ranges of a moving mremap, as mremap(2) describes them, for the invariants. The operations compute these ranges
 * with other code, so that the two cannot share a mistake. {@code len} is the old length in pages, and {@code size} the
 * new one.
 */
public final class MoveRanges {
    private MoveRanges() {}

    /** Whether the page is in the old range, and within the new length. */
    public static boolean isMoved(Call.Moving move, Va va) {
        return va.isIn(move.from(), move.len()) && va.isIn(move.from(), move.size());
    }

    /** Whether the page is cut off the old range, or is replaced by the new one. */
    public static boolean isUnmapped(Call.Moving move, Va va) {
        return (va.isIn(move.from(), move.len()) && !isMoved(move, va)) || va.isIn(move.to(), move.size());
    }

    /** In pages. */
    public static int distance(Call.Moving move) {
        return move.to().index() - move.from().index();
    }
}
