package dev.pagetwin.checker.model.random.generate;

import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;

/**
 * A faster, single-threaded {@link Random}: drawing numbers dominates the cost of a random step. Uses the recurrence
 * that {@link Random} documents; {@code RandomNumbersTest} compares the two.
 */
public final class RandomNumbers extends Random {
    private static final long serialVersionUID = 1L;
    private static final long MULTIPLIER = 0x5DEECE66DL;
    private static final long MASK = (1L << 48) - 1;

    private long state;

    RandomNumbers(long seed) {
        super(0);
        state = (seed ^ MULTIPLIER) & MASK;
    }

    /** Spreads seeds that are close together, as {@link Random} alone does not. */
    public static RandomNumbers of(long seed) {
        return new RandomNumbers(new SplittableRandom(seed).nextLong());
    }

    public boolean oneIn(int n) {
        return nextInt(n) == 0;
    }

    public <T> T pick(List<T> choices) {
        return choices.get(nextInt(choices.size()));
    }

    /** 1 to {@code max}. Each power of two gets about the same share, so both small and large numbers are common. */
    public int nextLogUniform(int max) {
        int bits = nextInt(Integer.SIZE - Integer.numberOfLeadingZeros(max));
        return Math.min(max, (1 << bits) + nextInt(1 << bits));
    }

    @Override
    protected int next(int bits) {
        state = (state * MULTIPLIER + 0xBL) & MASK;
        return (int) (state >>> 48 - bits);
    }
}
