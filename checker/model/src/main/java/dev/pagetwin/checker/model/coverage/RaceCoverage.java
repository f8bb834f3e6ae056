package dev.pagetwin.checker.model.coverage;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Counts which races a test has covered. A <em>race</em> is a pair: an activity that is in progress, such as a fork or
 * writeback ({@link InFlight}), and a kind of operation that runs meanwhile, such as {@code reclaim.unmap}. So this is
 * about the order of whole steps, and not about what another CPU does within one step.
 */
public final class RaceCoverage implements Serializable {
    private static final long serialVersionUID = 1L;

    /** The index of each kind of operation in {@link Ops#KINDS}, which is its column in the table of counts. */
    private static final Map<OpKind, Integer> COLUMNS = IntStream.range(0, Ops.KINDS.size())
            .boxed()
            .collect(Collectors.toUnmodifiableMap(Ops.KINDS::get, Function.identity()));

    /** How often each race occurred, with a row for each activity and a column for each kind of operation. */
    private final long[][] counts = new long[InFlight.ALL.size()][Ops.KINDS.size()];

    /** A race between an operation and an in-progress activity. */
    public record Race(InFlight inFlight, OpKind kind) {
        @Override
        public String toString() {
            return kind + " during " + inFlight.name();
        }
    }

    /** Counts a step once for each activity that was in progress before it. */
    void count(Machine before, OpKind kind) {
        // Only the kinds of bulk steps have no column, and Coverage leaves those out.
        int column = COLUMNS.getOrDefault(kind, 0);
        long activityBits = InFlight.activeIn(before);
        while (activityBits != 0) {
            int activity = Long.numberOfTrailingZeros(activityBits);
            counts[activity][column]++;
            activityBits &= ~(1L << activity);
        }
    }

    void add(RaceCoverage other) {
        for (int i = 0; i < counts.length; i++) {
            for (int j = 0; j < counts[i].length; j++) {
                counts[i][j] += other.counts[i][j];
            }
        }
    }

    /** How often a race occurred. The arguments are indices into {@link InFlight#ALL} and {@link Ops#KINDS}. */
    public long timesOccurred(int inFlight, int kind) {
        return counts[inFlight][kind];
    }

    /** The races that never occurred, except for those that {@link ImpossibleRaces} rules out. */
    public List<Race> neverReached() {
        List<Race> never = new ArrayList<>();
        forEach((race, n) -> {
            if (n == 0 && !isKnownImpossible(race)) {
                never.add(race);
            }
        });
        return never;
    }

    /** Races that occurred although {@link ImpossibleRaces} rules them out. Should be empty. */
    public List<Race> reachedThoughImpossible() {
        List<Race> wrong = new ArrayList<>();
        forEach((race, n) -> {
            if (n > 0 && isKnownImpossible(race)) {
                wrong.add(race);
            }
        });
        return wrong;
    }

    private static boolean isKnownImpossible(Race race) {
        return ImpossibleRaces.whyImpossible(race) != null;
    }

    /** The number of distinct races that occurred. */
    public int reached() {
        int covered = 0;
        for (long[] row : counts) {
            for (long count : row) {
                if (count > 0) {
                    covered++;
                }
            }
        }
        return covered;
    }

    /** The number of races that are not known to be impossible. */
    public int possible() {
        int possibleAndReached = reached() - reachedThoughImpossible().size();
        return possibleAndReached + neverReached().size();
    }

    /** Receives a race and its count. */
    public interface Visitor {
        void visit(Race race, long n);
    }

    /** Visits every combination, ordered by in-progress activity, then by operation. */
    public void forEach(Visitor visitor) {
        for (int i = 0; i < counts.length; i++) {
            for (int j = 0; j < counts[i].length; j++) {
                visitor.visit(new Race(InFlight.ALL.get(i), Ops.KINDS.get(j)), counts[i][j]);
            }
        }
    }
}
