package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.checker.model.twin.steps.StepGroups;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.List;

/** Shrink passes that reorder steps. Independent steps are sorted by mm and operation. */
final class Reorder {
    private final Simplicity simplicity;

    Reorder(Simplicity simplicity) {
        this.simplicity = simplicity;
    }

    /** Moves an operation ahead of one that sorts after it. Long traces only swap neighbours. */
    boolean run(ShortestRun best) {
        boolean taken = false;
        for (int to = 0; to < best.size(); to++) {
            int farthest = best.isShort() ? best.size() : Math.min(best.size(), to + 2);
            for (int from = to + 1; from < Math.min(farthest, best.size()) && !best.exhausted(); from++) {
                List<Op> ops = best.ops();
                if (Measure.compare(simplicity.key(ops.get(from)), simplicity.key(ops.get(to))) < 0) {
                    taken |= best.offer(moved(ops, from, to));
                }
            }
        }
        return taken;
    }

    /** Moves any operation to any position, which may make others redundant. */
    static boolean anywhere(ShortestRun best) {
        boolean taken = false;
        for (int from = 0; from < best.size() && best.isShort(); from++) {
            for (int to = 0; to < best.size() && !best.exhausted(); to++) {
                if (from < best.size()) {
                    taken |= best.offer(moved(best.ops(), from, to));
                }
            }
        }
        return taken;
    }

    /** Moves the adjacent steps of one call together, which can end a race that no move of a single step ends. */
    boolean wholeCalls(ShortestRun best) {
        List<Op> ops = best.ops();
        StepGroups calls = simplicity.calls(ops);
        if (calls.overlaps() == 0) {
            return false;
        }
        List<Integer> firstSteps = calls.firstSteps();
        for (int from = 0, end = 1; end <= ops.size(); end++) {
            if (end == ops.size() || !firstSteps.get(end).equals(firstSteps.get(from))) {
                if (end - from > 1 && moveAnywhere(best, from, end)) {
                    return true;
                }
                from = end;
            }
        }
        return false;
    }

    private static boolean moveAnywhere(ShortestRun best, int from, int end) {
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
