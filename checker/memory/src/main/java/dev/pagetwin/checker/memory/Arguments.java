package dev.pagetwin.checker.memory;

import static dev.pagetwin.spec.memory.Memory.GRANULE;
import static dev.pagetwin.spec.memory.Memory.PAGE;
import static net.jqwik.api.Arbitraries.frequency;
import static net.jqwik.api.Arbitraries.just;
import static net.jqwik.api.Arbitraries.of;
import static net.jqwik.api.Combinators.combine;

import dev.pagetwin.checker.memory.MemoryCall.Pattern;
import dev.pagetwin.spec.id.Prot;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.RandomDistribution;
import net.jqwik.api.RandomGenerator;
import net.jqwik.api.Tuple;
import net.jqwik.api.Tuple.Tuple2;

/** The arbitraries of single arguments. */
final class Arguments {
    /** Chooses among what is not known until the chain is written, such as the mapped pages. */
    record Pick(int number) {
        int below(int bound) {
            return number % bound;
        }

        <T extends Object> T from(List<T> choices) {
            return choices.get(below(choices.size()));
        }
    }

    /** The first page of a range of some length, in an implementation. */
    interface Place {
        int firstPage(MemoryTraits traits, int pages);
    }

    private Arguments() {}

    /** As {@code frequencyOf}, which draws again whenever its value is read, and so would take a third of the time. */
    @SafeVarargs
    static <T extends Object> Arbitrary<T> weighted(Tuple2<Integer, Arbitrary<T>>... choices) {
        return Arbitraries.fromGeneratorWithSize(size -> {
            List<RandomGenerator<T>> lots = new ArrayList<>();
            for (Tuple2<Integer, Arbitrary<T>> choice : choices) {
                lots.addAll(Collections.nCopies(choice.get1(), choice.get2().generator(size)));
            }
            return random -> lots.get(random.nextInt(lots.size())).next(random);
        });
    }

    static Arbitrary<Integer> between(int least, int greatest) {
        return Arbitraries.integers().between(least, greatest).withDistribution(RandomDistribution.uniform());
    }

    static Arbitrary<Boolean> oneIn(int cases) {
        return frequency(Tuple.of(cases - 1, false), Tuple.of(1, true));
    }

    static Arbitrary<Pick> picks() {
        return between(0, 1 << 24).map(Pick::new);
    }

    static Arbitrary<Prot> prots() {
        return frequency(Tuple.of(3, Prot.RW), Tuple.of(1, Prot.RO), Tuple.of(1, Prot.NONE));
    }

    static Arbitrary<Boolean> tagged() {
        return frequency(Tuple.of(1, false), Tuple.of(2, true));
    }

    /** Half of the offsets are at the edge of the page, or of a word, a granule or another power of two. */
    static Arbitrary<Integer> offsets() {
        Arbitrary<Integer> atAnEdge = combine(between(3, 11), between(1, PAGE), of(0, -1))
                .as((power, multiple, side) -> (multiple << power) + side & PAGE - 1);
        return weighted(Tuple.of(2, of(0, PAGE - 1)), Tuple.of(2, atAnEdge), Tuple.of(4, between(0, PAGE - 1)));
    }

    static Arbitrary<Integer> bytes() {
        return weighted(Tuple.of(5, between(-128, 127)), Tuple.of(1, just(0)), Tuple.of(1, of(-128, -1, 127)));
    }

    static Arbitrary<Integer> tags() {
        return between(0, 15);
    }

    /** Equal values in a row are what a compressor or a test for a same-filled page looks for. */
    static Arbitrary<Pattern> patterns() {
        Arbitrary<Integer> runs =
                weighted(Tuple.of(5, just(1)), Tuple.of(2, just(PAGE)), Tuple.of(1, between(2, PAGE / GRANULE)));
        return combine(between(1, 9999), runs).as(Pattern::new);
    }

    /** A range begins at page 0, ends at the last page, or begins at, ends at or crosses a power of two. */
    static Arbitrary<Place> places() {
        Arbitrary<Place> atAPower = combine(picks(), picks(), between(0, 5))
                .as((power, shift, side) -> (traits, pages) -> {
                    int before = switch (side) {
                        case 0 -> 0;
                        case 1 -> pages;
                        default -> 1 + shift.below(Math.max(1, pages - 1));
                    };
                    // Powers below the length are crossed anyway.
                    int least = Integer.numberOfTrailingZeros(Integer.highestOneBit(pages));
                    int exponent = least + power.below(traits.greatestPower() - least + 1);
                    return Math.clamp(
                            (1L << exponent) - before, 0, traits.limits().pages() - pages);
                });
        return weighted(
                Tuple.of(2, just((_, _) -> 0)),
                Tuple.of(5, atAPower),
                Tuple.of(1, just((traits, pages) -> traits.limits().pages() - pages)));
    }
}
