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
 * How complex a run is. The components are compared in their order, and the smaller value is the simpler run. Every
 * edit that {@link BestRun#offer} accepts lowers the complexity, so shrinking terminates.
 *
 * @param length the number of steps
 * @param distinctIds the number of distinct processes, addresses, frames and so on. Their numbers are arbitrary, and
 *     affect only {@code sortKeys}
 * @param argumentWeight the sum of the {@link SimplicityRanking} ranks of all other arguments. A missing id adds 1. A
 *     race adds more the later it comes and the higher its address is
 * @param overlaps how much the steps of different calls interleave, or 0 while that is not counted
 * @param sortKeys the sort keys of all steps, concatenated. This makes one order of independent steps the canonical one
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

    /** The weight of what another CPU does during a step, or 0. An earlier race and a lower address are simpler. */
    private static long weightOfRace(Op op) {
        if (!(op instanceof Raced raced)) {
            return 0;
        }
        if (raced.race() instanceof LockRace race) {
            return race.number();
        }
        if (raced.race() instanceof PteRace race) {
            long moment = 2L * race.number() + (race.beforeWrite() ? 0 : 1);
            return moment + race.va().index();
        }
        return 0;
    }

    @Override
    public int compareTo(RunComplexity other) {
        return SMALLER_FIRST.compare(this, other);
    }

    /** Lexicographic comparison. */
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
