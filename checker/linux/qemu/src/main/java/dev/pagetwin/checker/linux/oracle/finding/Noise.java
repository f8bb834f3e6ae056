package dev.pagetwin.checker.linux.oracle.finding;

import dev.pagetwin.checker.common.stop.Stop;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Decides whether a difference between a patched kernel and its base, the kernel without the patch, is real or noise.
 * The difference can be of any kind, such as a failure, a cost or the outcome of a race.
 *
 * <p>Any patch shifts timer ticks, race windows and page frames. So the test is run again in <i>variants</i> that shift
 * these things on purpose. The patch is the cause of a difference only if the base shows it in no variant, and the
 * patched kernel shows it in enough of them.
 */
public final class Noise {
    private Noise() {}

    /** Whether one run of the base shows what the patched kernel has shown. */
    public enum Sighting {
        SHOWN,
        ABSENT,
        /** The run did not get far enough to tell. */
        UNKNOWN;

        public static Sighting of(boolean shown) {
            return shown ? SHOWN : ABSENT;
        }
    }

    /** The cause of a difference. */
    public enum Cause {
        /** The difference is real. */
        PATCH,
        /** The base shows the same behaviour in some variant, so the patch is not needed for it. */
        BASE,
        /** The patched kernel shows it in too few variants. */
        CHANCE,
        /** A run on the base did not get far enough to tell, or the decision was interrupted. */
        UNKNOWN
    }

    /**
     * The result of {@link #decide}.
     *
     * @param <V> the type of a variant
     * @param witness the variant in which the base has behaved like the patched kernel; null unless the cause is
     *     {@link Cause#BASE}
     * @param answered the number of variants that have run on the base far enough to tell
     */
    public record Decision<V extends Object>(
            Cause cause, @Nullable V witness, int answered) {
        public boolean isReal() {
            return cause == Cause.PATCH;
        }
    }

    /**
     * Tries the variants on the base, and then on the patched kernel. Runs no more of them than the decision needs.
     *
     * @param variants consumed one at a time, so a caller can end the stream once the runs have used up its budget
     * @param onBase runs a variant on the base
     * @param onPatched runs a variant on the patched kernel, and returns whether it shows the difference
     * @param requiredRepeats in how many variants the patched kernel must show the difference
     */
    public static <V extends Object> Decision<V> decide(
            Stream<V> variants, Function<V, Sighting> onBase, Predicate<V> onPatched, int requiredRepeats, Stop stop) {
        List<V> tried = new ArrayList<>();
        // Run the variants on the base until an answer is SHOWN or UNKNOWN. The stream is lazy, so no later variant
        // runs, and the last element of "tried" is the variant with that answer.
        Sighting sighting = variants.map(variant -> {
                    tried.add(variant);
                    return stop.shouldStop() ? Sighting.UNKNOWN : onBase.apply(variant);
                })
                .filter(answer -> answer != Sighting.ABSENT)
                .findFirst()
                .orElse(Sighting.ABSENT);
        return switch (sighting) {
            case SHOWN -> new Decision<V>(Cause.BASE, tried.getLast(), tried.size());
            case UNKNOWN -> new Decision<V>(Cause.UNKNOWN, /* witness= */ null, tried.size() - 1);
            case ABSENT ->
                new Decision<V>(
                        repeatOnPatched(tried, onPatched, requiredRepeats, stop), /* witness= */ null, tried.size());
        };
    }

    /**
     * Decides with runs on the base alone. Use this if seeing the difference once on the patched kernel is enough, as
     * for a crash: a correct kernel never crashes.
     */
    public static <V extends Object> Decision<V> decide(Stream<V> variants, Function<V, Sighting> onBase, Stop stop) {
        return decide(variants, onBase, /* onPatched= */ _ -> true, /* requiredRepeats= */ 0, stop);
    }

    /**
     * Runs variants on the patched kernel until enough of them have shown the difference, or too few are left for that.
     */
    private static <V extends Object> Cause repeatOnPatched(
            List<V> variants, Predicate<V> onPatched, int requiredRepeats, Stop stop) {
        int stillNeeded = requiredRepeats;
        for (int next = 0; stillNeeded > 0 && stillNeeded <= variants.size() - next; next++) {
            if (stop.shouldStop()) {
                return Cause.UNKNOWN;
            }
            if (onPatched.test(variants.get(next))) {
                stillNeeded--;
            }
        }
        return stillNeeded == 0 ? Cause.PATCH : Cause.CHANCE;
    }
}
