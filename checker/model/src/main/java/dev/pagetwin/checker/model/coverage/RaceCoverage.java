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
 * Counts which kinds of operation have run during which {@link InFlight} activities. This is about the order of whole
 * steps, not about what another CPU does within one.
 */
public final class RaceCoverage implements Serializable {
    private static final long serialVersionUID = 1L;

    private static final Map<OpKind, Integer> COLUMNS = IntStream.range(0, Ops.KINDS.size())
            .boxed()
            .collect(Collectors.toUnmodifiableMap(Ops.KINDS::get, Function.identity()));

    /** A row for each activity, and a column for each kind of operation. */
    private final long[][] counts = new long[InFlight.ALL.size()][Ops.KINDS.size()];

    public record Race(InFlight inFlight, OpKind kind) {
        @Override
        public String toString() {
            return kind + " during " + inFlight.name();
        }
    }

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

    /** The arguments are indices into {@link InFlight#ALL} and {@link Ops#KINDS}. */
    public long timesOccurred(int inFlight, int kind) {
        return counts[inFlight][kind];
    }

    public List<Race> neverReached() {
        List<Race> never = new ArrayList<>();
        forEach((race, n) -> {
            if (n == 0 && !isKnownImpossible(race)) {
                never.add(race);
            }
        });
        return never;
    }

    /** Should be empty. */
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

    public int possible() {
        int possibleAndReached = reached() - reachedThoughImpossible().size();
        return possibleAndReached + neverReached().size();
    }

    public interface Visitor {
        void visit(Race race, long n);
    }

    public void forEach(Visitor visitor) {
        for (int i = 0; i < counts.length; i++) {
            for (int j = 0; j < counts[i].length; j++) {
                visitor.visit(new Race(InFlight.ALL.get(i), Ops.KINDS.get(j)), counts[i][j]);
            }
        }
    }
}
