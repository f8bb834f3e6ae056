package dev.pagetwin.spec.plan;

import dev.pagetwin.spec.Machine;
import java.util.ArrayList;
import java.util.List;

/**
 * A plan, and then the parts from an index on. Two ways through a plan that come to the same part have equal rests, so a
 * search can merge them. The array is never changed, and is compared by identity.
 */
record Sequence(Plan current, Plan[] parts, int from) implements Plan {
    @Override
    public List<Move> next(Machine m, Choosing choosing) {
        List<Move> moves = new ArrayList<>();
        List<List<Remark>> arrivals = List.of(List.of());
        for (int index = from; index <= parts.length && !arrivals.isEmpty(); index++) {
            Plan part = index == from ? current : parts[index - 1];
            List<List<Remark>> completed = new ArrayList<>();
            for (Move own : part.next(m, choosing)) {
                for (List<Remark> earlier : arrivals) {
                    Move move = own.after(earlier);
                    if (index == parts.length || move.op() == null && !move.completes()) {
                        moves.add(move);
                    } else if (move.op() != null) {
                        moves.add(new Move(move.remarks(), move.op(), new Sequence(move.rest(), parts, index)));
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
