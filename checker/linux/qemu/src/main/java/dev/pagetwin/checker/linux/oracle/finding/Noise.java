package dev.pagetwin.checker.linux.oracle.finding;

import dev.pagetwin.checker.common.stop.Stop;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Decides whether a difference from the base is real. Any patch shifts timer ticks, race windows and frames, so
 * variants shift them on purpose. The patch is the cause only if the base shows the difference in no variant, and the
 * patched kernel in enough.
 */
public final class Noise {
    private Noise() {}

    public enum Sighting {
        SHOWN,
        ABSENT,
        /** The run did not get far enough to tell. */
        UNKNOWN;

        public static Sighting of(boolean shown) {
            return shown ? SHOWN : ABSENT;
        }
    }

    public enum Cause {
        PATCH,
        /** The base shows the same behaviour in some variant, so the patch is not needed for it. */
        BASE,
        /** The patched kernel shows it in too few variants. */
        CHANCE,
        /** A run on the base did not get far enough to tell, or the decision was interrupted. */
        UNKNOWN
    }

    /**
     * @param witness the variant in which the base has shown it; null unless the cause is {@link Cause#BASE}
     * @param answered the number of variants that have run on the base far enough to tell
     */
    public record Decision<V extends Object>(
            Cause cause, @Nullable V witness, int answered) {
        public boolean isReal() {
            return cause == Cause.PATCH;
        }
    }

    /** Runs no more variants than it needs. They are consumed one at a time, so a caller can end the stream early. */
    public static <V extends Object> Decision<V> decide(
            Stream<V> variants, Function<V, Sighting> onBase, Predicate<V> onPatched, int requiredRepeats, Stop stop) {
        List<V> tried = new ArrayList<>();
        // The stream is lazy, so the last element of "tried" is the first variant that answers SHOWN or UNKNOWN.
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

    /** Runs only the base. For when one sighting on the patched kernel is enough, as for a crash. */
    public static <V extends Object> Decision<V> decide(Stream<V> variants, Function<V, Sighting> onBase, Stop stop) {
        return decide(variants, onBase, /* onPatched= */ _ -> true, /* requiredRepeats= */ 0, stop);
    }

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
