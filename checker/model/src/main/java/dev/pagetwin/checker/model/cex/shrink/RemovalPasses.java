package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.List;

/**
 * Shrink passes that remove steps. Each is a {@link ShrinkPass}, and returns whether one of its candidates was
 * accepted.
 */
final class RemovalPasses {
    /** The longest list of which all triples are tried. */
    private static final int MAX_LENGTH_FOR_TRIPLES = 14;

    private RemovalPasses() {}

    /** Removes halves, quarters and so on down to single operations, starting at the end. */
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

    /** Removes any contiguous range, since a needless sequence of steps can often be removed only as a whole. */
    static boolean removeRanges(BestRun best) {
        boolean accepted = false;
        for (int length = 2; length < best.size() && best.isShort(); length++) {
            for (int start = 0; start + length <= best.size() && !best.isOutOfBudget(); start++) {
                accepted |= best.offer(without(best.ops(), start, start + length));
            }
        }
        return accepted;
    }

    /** Removes any two or three operations, since a call and its later steps depend on each other. */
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

    /** Removes the operations at these indices, given in descending order. */
    private static List<Op> without(List<Op> ops, List<Integer> places) {
        List<Op> rest = new ArrayList<>(ops);
        for (int place : places) {
            if (place < rest.size()) {
                rest.remove(place);
            }
        }
        return rest;
    }
}
