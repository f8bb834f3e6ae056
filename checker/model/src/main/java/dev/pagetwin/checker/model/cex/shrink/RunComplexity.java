package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.LockRace;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * How hard a run is to read. The components are compared in order. Every edit that {@link BestRun#offer} accepts lowers
 * it, so shrinking terminates.
 *
 * @param argumentWeight the sum of the ranks of the arguments other than ids, plus 1 for a null id, plus races
 * @param overlaps how much the calls interleave; 0 if the caller does not count that
 * @param sortKeys break ties, in favour of a standard order of steps and of low ids
 */
record RunComplexity(int length, int distinctIds, long argumentWeight, int overlaps, List<Integer> sortKeys)
        implements Comparable<RunComplexity> {
    private static final Comparator<RunComplexity> SMALLER_FIRST = Comparator.comparingInt(RunComplexity::length)
            .thenComparingInt(RunComplexity::distinctIds)
            .thenComparingLong(RunComplexity::argumentWeight)
            .thenComparingInt(RunComplexity::overlaps)
            .thenComparing(RunComplexity::sortKeys, RunComplexity::compareLexicographically);

    static RunComplexity of(List<Op> ops, SimplicityRanking simplicity, boolean countsOverlaps) {
        Set<Object> ids = new HashSet<>();
        long weight = 0;
        List<Integer> sortKeys = new ArrayList<>();
        for (Op op : ops) {
            for (OpKind.Arg arg : Ops.kindOf(op).args()) {
                Object value = arg.of(op);
                if (!SimplicityRanking.isId(arg)) {
                    weight += simplicity.rank(arg, op);
                } else if (value == null) {
                    weight++;
                } else {
                    ids.add(value);
                }
            }
            weight += weightOfRace(op);
            sortKeys.addAll(simplicity.sortKey(op));
        }
        int overlaps = countsOverlaps ? simplicity.groupIntoCalls(ops).overlaps() : 0;
        return new RunComplexity(ops.size(), ids.size(), weight, overlaps, sortKeys);
    }

    /** 0 without a race. The earlier the race and the lower its address, the lower the weight. */
    private static long weightOfRace(Op op) {
        if (!(op instanceof Raced raced)) {
            return 0;
        }
        if (raced.race() instanceof LockRace race) {
            // The number says which of the step's trylocks fails, from 1.
            return race.number();
        }
        if (raced.race() instanceof PteRace race) {
            // The moments are ordered: write 1, read 1, write 2, read 2, and so on.
            long moment = 2L * race.number() + (race.beforeWrite() ? 0 : 1);
            return moment + race.va().index();
        }
        return 0;
    }

    @Override
    public int compareTo(RunComplexity other) {
        return SMALLER_FIRST.compare(this, other);
    }

    static int compareLexicographically(List<Integer> a, List<Integer> b) {
        for (int i = 0; i < Math.min(a.size(), b.size()); i++) {
            int c = Integer.compare(a.get(i), b.get(i));
            if (c != 0) {
                return c;
            }
        }
        return Integer.compare(a.size(), b.size());
    }
}
