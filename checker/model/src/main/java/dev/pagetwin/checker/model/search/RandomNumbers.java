package dev.pagetwin.checker.model.search;

import java.util.Random;

/**
 * A faster, single-threaded {@link Random}: drawing numbers dominates the cost of a random step. Uses the recurrence
 * that {@link Random} documents; {@code RandomNumbersTest} compares the two.
 */
final class RandomNumbers extends Random {
    private static final long serialVersionUID = 1L;
    private static final long MULTIPLIER = 0x5DEECE66DL;
    private static final long MASK = (1L << 48) - 1;

    private long state;

    RandomNumbers(long seed) {
        super(0);
        state = (seed ^ MULTIPLIER) & MASK;
    }

    @Override
    protected int next(int bits) {
        state = (state * MULTIPLIER + 0xBL) & MASK;
        return (int) (state >>> 48 - bits);
    }
}
