package dev.pagetwin.checker.search;

import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.OpKind;
import dev.pagetwin.spec.op.Ops;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Hit counts of numbered coverage points. A point is an operation with a rejection reason, an operation racing with an
 * in-progress activity, or two consecutive operations on the same page.
 */
public final class CoveragePoints {
    private static final int KINDS = Ops.KINDS.size();
    private static final Rejection[] REASONS = Rejection.values();
    private static final int RACES = KINDS * REASONS.length;
    private static final int PAIRS = RACES + InFlight.ALL.size() * KINDS;

    /** The number of coverage points. */
    public static final int ALL = PAIRS + KINDS * KINDS;

    private static final Map<OpKind, Integer> PLACES = IntStream.range(0, KINDS)
            .boxed()
            .collect(Collectors.toUnmodifiableMap(Ops.KINDS::get, Function.identity()));

    private final long[] met = new long[ALL];
    private final PathCoverage paths = new PathCoverage();

    /** The category of a coverage point. */
    public enum Group {
        /** An operation and one of its declared rejection reasons. */
        REJECTIONS("operation × reason of rejection"),
        /** An operation racing with an in-progress activity, excluding impossible races. */
        RACES("in flight × operation"),
        /** Two consecutive operations on the same page. */
        PAIRS("operation × next operation on the same page");

        private final String words;

        Group(String words) {
            this.words = words;
        }

        /** The label in reports. */
        public String words() {
            return words;
        }
    }

    /** The index of an operation kind in {@link Ops#KINDS}. */
    public static int place(OpKind kind) {
        return PLACES.getOrDefault(kind, 0);
    }

    /** The coverage point of a rejection. */
    public static int rejection(int kind, Rejection reason) {
        return kind * REASONS.length + reason.ordinal();
    }

    /** The coverage point of a race, by index in {@link InFlight#ALL} and {@link Ops#KINDS}. */
    public static int race(int inFlight, int kind) {
        return RACES + inFlight * KINDS + kind;
    }

    /** The coverage point of two consecutive operations on one page. */
    public static int pair(int first, int second) {
        return PAIRS + first * KINDS + second;
    }

    /** The category of a coverage point. */
    public static Group group(int spot) {
        return spot < RACES ? Group.REJECTIONS : spot < PAIRS ? Group.RACES : Group.PAIRS;
    }

    /**
     * A coverage point's label, such as {@code store pte-locked}, {@code unuse during swapoff} or
     * {@code zap, then fault}.
     */
    public static String name(int spot) {
        return switch (group(spot)) {
            case REJECTIONS -> kind(spot / REASONS.length) + " " + REASONS[spot % REASONS.length].text();
            case RACES ->
                kind((spot - RACES) % KINDS) + " during "
                        + InFlight.ALL.get((spot - RACES) / KINDS).name();
            case PAIRS -> kind((spot - PAIRS) / KINDS) + ", then " + kind((spot - PAIRS) % KINDS);
        };
    }

    private static String kind(int place) {
        return Ops.KINDS.get(place).name();
    }

    /** Whether the point may be reachable: false for undeclared rejections and for races known to be impossible. */
    public static boolean isOpen(int spot) {
        return switch (group(spot)) {
            case REJECTIONS ->
                Ops.KINDS.get(spot / REASONS.length).rejections().contains(REASONS[spot % REASONS.length]);
            case RACES ->
                ImpossibleRaces.why(new RaceCoverage.Race(
                                InFlight.ALL.get((spot - RACES) / KINDS), Ops.KINDS.get((spot - RACES) % KINDS)))
                        == null;
            case PAIRS -> true;
        };
    }

    /** The possibly reachable points of a category, in ascending order. */
    public static List<Integer> open(Group group) {
        List<Integer> open = new ArrayList<>();
        for (int spot = 0; spot < ALL; spot++) {
            if (group(spot) == group && isOpen(spot)) {
                open.add(spot);
            }
        }
        return open;
    }

    /** Records a hit. */
    public void count(int spot) {
        met[spot]++;
    }

    /** The hit count of a coverage point. */
    public long met(int spot) {
        return met[spot];
    }

    /** Whether the point was covered. */
    public boolean has(int spot) {
        return met[spot] > 0;
    }

    /** Three-way coverage of code paths. */
    public PathCoverage paths() {
        return paths;
    }

    /** Merges the coverage of another search. */
    public void add(CoveragePoints other) {
        paths.add(other.paths);
        for (int spot = 0; spot < ALL; spot++) {
            met[spot] += other.met[spot];
        }
    }
}
