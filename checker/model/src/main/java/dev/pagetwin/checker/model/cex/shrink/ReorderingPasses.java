package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.checker.model.twin.steps.StepGroups;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.List;

/**
 * Shrink passes that reorder steps. Each is a {@link ShrinkPass}, and returns whether one of its candidates was
 * accepted. They bring independent steps into the order of {@link SimplicityRanking#sortKey}, and keep the steps of one
 * call together.
 */
final class ReorderingPasses {
    private final SimplicityRanking simplicity;

    ReorderingPasses(SimplicityRanking simplicity) {
        this.simplicity = simplicity;
    }

    /** Moves an operation ahead of one that sorts after it. Long runs only swap neighbours. */
    boolean sortSteps(BestRun best) {
        boolean accepted = false;
        for (int to = 0; to < best.size(); to++) {
            int farthest = best.isShort() ? best.size() : Math.min(best.size(), to + 2);
            for (int from = to + 1; from < Math.min(farthest, best.size()) && !best.isOutOfBudget(); from++) {
                List<Op> ops = best.ops();
                if (RunComplexity.compareLexicographically(
                                simplicity.sortKey(ops.get(from)), simplicity.sortKey(ops.get(to)))
                        < 0) {
                    accepted |= best.offer(moved(ops, from, to));
                }
            }
        }
        return accepted;
    }

    /** Moves any operation to any position, which may make others redundant. */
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

    /**
     * Moves the adjacent steps of one call as a block. That can end an interleaving that no move of a single step ends.
     */
    boolean moveWholeCalls(BestRun best) {
        List<Op> ops = best.ops();
        StepGroups calls = simplicity.groupIntoCalls(ops);
        if (calls.overlaps() == 0) {
            return false;
        }
        List<Integer> callOfStep = calls.firstSteps();
        int from = 0;
        for (int end = 1; end <= ops.size(); end++) {
            boolean blockEndsHere = end == ops.size() || !callOfStep.get(end).equals(callOfStep.get(from));
            if (blockEndsHere) {
                if (end - from > 1 && moveBlockAnywhere(best, from, end)) {
                    return true;
                }
                from = end;
            }
        }
        return false;
    }

    private static boolean moveBlockAnywhere(BestRun best, int from, int end) {
        List<Op> ops = best.ops();
        for (int to = 0; to <= ops.size() - (end - from); to++) {
            List<Op> candidate = new ArrayList<>(ops);
            candidate.subList(from, end).clear();
            candidate.addAll(to, ops.subList(from, end));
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
