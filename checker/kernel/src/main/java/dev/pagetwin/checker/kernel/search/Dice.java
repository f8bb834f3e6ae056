package dev.pagetwin.checker.kernel.search;

import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/** Random choices that are a function of a seed. */
public final class Dice {
    private final SplittableRandom random;

    Dice(long seed) {
        this.random = new SplittableRandom(seed);
    }

    public int below(int bound) {
        return random.nextInt(bound);
    }

    public boolean oneIn(int n) {
        return below(n) == 0;
    }

    public int of(int... values) {
        return values[below(values.length)];
    }

    public <T> T of(List<T> values) {
        return values.get(below(values.size()));
    }

    /** From 1 to {@code max}, with each power of two equally likely. */
    int logarithmic(int max) {
        return Math.min(max, (int) StrictMath.pow(max + 1, random.nextDouble()));
    }

    /** An index, with a probability in proportion to its weight. */
    int weighted(int... weights) {
        int left = below(IntStream.of(weights).sum());
        int index = 0;
        while (left >= weights[index]) {
            left -= weights[index++];
        }
        return index;
    }
}
