package dev.pagetwin.checker.litmus.plan;

import dev.pagetwin.spec.Machine;
import java.util.ArrayList;
import java.util.List;

/**
 * A plan, and then the parts from an index on. Two ways through a plan that come to the same part have equal rests, so
 * a search can merge them. The array is never changed, and is compared by identity.
 */
record Sequence(Plan current, Plan[] parts, int from) implements Plan {
    @Override
    public List<PlanMove> next(Machine m, Choosing choosing) {
        List<PlanMove> moves = new ArrayList<>();
        List<List<Remark>> arrivals = List.of(List.of());
        for (int index = from; index <= parts.length && !arrivals.isEmpty(); index++) {
            Plan part = index == from ? current : parts[index - 1];
            List<List<Remark>> completed = new ArrayList<>();
            for (PlanMove own : part.next(m, choosing)) {
                for (List<Remark> earlier : arrivals) {
                    PlanMove move = own.after(earlier);
                    if (index == parts.length || move.op() == null && !move.completes()) {
                        moves.add(move);
                    } else if (move.op() != null) {
                        moves.add(new PlanMove(move.remarks(), move.op(), new Sequence(move.rest(), parts, index)));
                    } else if (!completed.contains(move.remarks())) {
                        completed.add(move.remarks());
                    }
                }
            }
            arrivals = completed;
        }
        return moves;
    }
}
