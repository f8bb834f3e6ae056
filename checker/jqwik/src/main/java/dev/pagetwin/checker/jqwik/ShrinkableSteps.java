package dev.pagetwin.checker.jqwik;

import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.Shrinkable;
import net.jqwik.api.ShrinkingDistance;

/**
 * Offers jqwik a chain with a range of steps removed. A later step whose guard no longer holds is rejected by both
 * sides, so every candidate is valid. jqwik's built-in chains redraw all steps after a removed one if they depend on
 * the state, which seldom keeps the failure.
 *
 * <p>The candidates depend only on the steps. jqwik relies on that to recreate the shrunk sample in the next run.
 *
 * @param removed the range whose removal gave this chain
 */
record ShrinkableSteps(List<Op> value, Range removed) implements Shrinkable<List<Op>> {
    /** The longest chain of which every range is tried. Longer ones lose aligned ranges of 2^n steps. */
    private static final int SHORT = 24;

    /** Steps of a chain, counted from 0. */
    record Range(int start, int length) {
        /** Long ranges come first, and among them late ones. */
        boolean comesAfter(Range other) {
            return length != other.length ? length < other.length : start < other.start;
        }
    }

    ShrinkableSteps(List<Op> value) {
        this(value, new Range(0, 0));
    }

    /** jqwik asks again after each success, so the ranges that it has just tried in vain come last. */
    @Override
    public Stream<Shrinkable<List<Op>>> shrink() {
        return Stream.concat(
                        ranges().filter(range -> range.comesAfter(removed)),
                        ranges().filter(range -> !range.comesAfter(removed)))
                .map(this::without);
    }

    private Stream<Range> ranges() {
        int size = value.size();
        boolean isShort = size <= SHORT;
        return IntStream.iterate(size, length -> length > 0, length -> length - 1)
                .filter(length -> isShort || Integer.bitCount(length) == 1)
                .boxed()
                .flatMap(length -> IntStream.iterate(size - length, at -> at >= 0, at -> at - (isShort ? 1 : length))
                        .mapToObj(start -> new Range(start, length)));
    }

    private Shrinkable<List<Op>> without(Range range) {
        List<Op> rest = new ArrayList<>(value);
        rest.subList(range.start(), range.start() + range.length()).clear();
        return new ShrinkableSteps(rest, range);
    }

    @Override
    public ShrinkingDistance distance() {
        return ShrinkingDistance.of(value.size());
    }
}
