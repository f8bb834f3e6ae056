package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.checker.model.twin.steps.StepGroups;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.List;

/**
 * Brings independent steps into a standard order, and keeps the steps of a call together. An accepted run is adopted at
 * once and may be shorter, so the loops keep checking {@code best.size()}.
 */
final class ReorderingPasses {
    private final SimplicityRanking simplicity;

    ReorderingPasses(SimplicityRanking simplicity) {
        this.simplicity = simplicity;
    }

    boolean sortSteps(BestRun best) {
        boolean accepted = false;
        for (int to = 0; to < best.size(); to++) {
            // The exclusive limit for "from". In a long run, it admits only the neighbour, to + 1.
            int fromLimit = best.isShort() ? best.size() : Math.min(best.size(), to + 2);
            for (int from = to + 1; from < Math.min(fromLimit, best.size()) && !best.isOutOfBudget(); from++) {
                List<Op> ops = best.ops();
                List<Integer> laterKey = simplicity.sortKey(ops.get(from));
                List<Integer> earlierKey = simplicity.sortKey(ops.get(to));
                if (RunComplexity.compareLexicographically(laterKey, earlierKey) < 0) {
                    accepted |= best.offer(moved(ops, from, to));
                }
            }
        }
        return accepted;
    }

    /** A move may make other steps redundant. */
    static boolean moveSingleSteps(BestRun best) {
        boolean accepted = false;
        for (int from = 0; from < best.size() && best.isShort(); from++) {
            for (int to = 0; to < best.size() && !best.isOutOfBudget(); to++) {
                if (from < best.size()) {
                    accepted |= best.offer(moved(best.ops(), from, to));
                }
            }
        }
        return accepted;
    }

    /** This can separate two interleaved calls where moving single steps cannot. */
    boolean moveWholeCalls(BestRun best) {
        List<Op> ops = best.ops();
        StepGroups calls = simplicity.groupIntoCalls(ops);
        if (calls.overlaps() == 0) {
            return false;
        }
        // A call is identified by the index of its first step.
        List<Integer> callOfStep = calls.firstSteps();
        int start = 0;
        for (int end = 1; end <= ops.size(); end++) {
            boolean blockEndsHere = end == ops.size() || !callOfStep.get(end).equals(callOfStep.get(start));
            if (blockEndsHere) {
                boolean hasSeveralSteps = end - start > 1;
                if (hasSeveralSteps && moveBlockAnywhere(best, start, end)) {
                    return true;
                }
                start = end;
            }
        }
        return false;
    }

    private static boolean moveBlockAnywhere(BestRun best, int start, int end) {
        List<Op> ops = best.ops();
        for (int to = 0; to <= ops.size() - (end - start); to++) {
            List<Op> candidate = new ArrayList<>(ops);
            candidate.subList(start, end).clear();
            candidate.addAll(to, ops.subList(start, end));
            if (best.offer(candidate)) {
                return true;
            }
        }
        return false;
    }

    private static List<Op> moved(List<Op> ops, int from, int to) {
        List<Op> copy = new ArrayList<>(ops);
        copy.add(to, copy.remove(from));
        return copy;
    }
}
