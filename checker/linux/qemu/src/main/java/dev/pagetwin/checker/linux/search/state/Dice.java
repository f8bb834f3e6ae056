package dev.pagetwin.checker.linux.search.state;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.NonNull;

/** The random generator of a search. Its choices depend only on its seed, so a search can be repeated. */
public final class Dice {
    private final SplittableRandom random;

    public Dice(long seed) {
        this.random = new SplittableRandom(seed);
    }

    public int below(int bound) {
        return random.nextInt(bound);
    }

    public boolean oneIn(int n) {
        return below(n) == 0;
    }

    public boolean timesOutOf(int times, int outOf) {
        return below(outOf) < times;
    }

    /** Returns true with the given probability, rounded up to a whole percent. */
    public boolean withProbability(double probability) {
        return below(100) < 100 * probability;
    }

    public int of(int... values) {
        return values[below(values.length)];
    }

    public <T> T of(List<T> values) {
        return values.get(below(values.size()));
    }

    /** Draws a number from 1 to {@code max} on a logarithmic scale: 1, 2 to 3, 4 to 7 and so on are equally likely. */
    public int logUniformUpTo(int max) {
        return Math.min(max, (int) StrictMath.pow(max + 1, random.nextDouble()));
    }

    public int weighted(int... weights) {
        int left = below(IntStream.of(weights).sum());
        int index = 0;
        while (left >= weights[index]) {
            left -= weights[index++];
        }
        return index;
    }

    /** A mutable copy in a random order. */
    public <T extends @NonNull Object> List<T> shuffled(List<T> values) {
        List<T> copy = new ArrayList<>(values);
        for (int i = copy.size() - 1; i > 0; i--) {
            Collections.swap(copy, i, below(i + 1));
        }
        return copy;
    }

    public long nextSeed() {
        return random.nextLong();
    }

    public Dice split() {
        return new Dice(nextSeed());
    }
}
