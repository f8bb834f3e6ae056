package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.List;

/** Shrinks by removing steps. An accepted run is adopted at once, so {@code best.size()} can fall within a loop. */
final class RemovalPasses {
    private static final int MAX_LENGTH_FOR_TRIPLES = 14;

    private RemovalPasses() {}

    static boolean removeChunks(BestRun best) {
        boolean accepted = false;
        for (int chunk = Math.max(1, best.size() / 2); chunk >= 1; chunk /= 2) {
            int end = best.size();
            while (end > 0 && !best.isOutOfBudget()) {
                int start = Math.max(0, end - chunk);
                accepted |= best.offer(without(best.ops(), start, end));
                end = Math.min(start, best.size());
            }
        }
        return accepted;
    }

    /** Tries to remove each contiguous range, since needless steps can often be removed only all together. */
    static boolean removeRanges(BestRun best) {
        boolean accepted = false;
        for (int length = 2; length < best.size() && best.isShort(); length++) {
            for (int start = 0; start + length <= best.size() && !best.isOutOfBudget(); start++) {
                accepted |= best.offer(without(best.ops(), start, start + length));
            }
        }
        return accepted;
    }

    /** The steps of a system call need not be adjacent, and can only be removed together. */
    static boolean removePairsAndTriples(BestRun best) {
        boolean accepted = false;
        for (int i = 0; i < best.size() && best.isShort(); i++) {
            for (int j = i + 1; j < best.size() && !best.isOutOfBudget(); j++) {
                accepted |= best.offer(without(best.ops(), List.of(j, i)));
                for (int k = j + 1; k < best.size() && best.size() <= MAX_LENGTH_FOR_TRIPLES; k++) {
                    accepted |= best.offer(without(best.ops(), List.of(k, j, i)));
                }
            }
        }
        return accepted;
    }

    private static List<Op> without(List<Op> ops, int start, int end) {
        List<Op> rest = new ArrayList<>(ops.subList(0, start));
        rest.addAll(ops.subList(end, ops.size()));
        return rest;
    }

    private static List<Op> without(List<Op> ops, List<Integer> descendingIndices) {
        List<Op> rest = new ArrayList<>(ops);
        for (int index : descendingIndices) {
            if (index < rest.size()) {
                rest.remove(index);
            }
        }
        return rest;
    }
}
