package dev.pagetwin.checker.litmus.plan;

import dev.pagetwin.spec.Machine;
import java.util.ArrayList;
import java.util.List;

/**
 * The plan behind {@link Plans#sequence}: it runs {@code current}, and then the remaining parts.
 *
 * <p>This is a record so that two ways through a plan that arrive at the same part are equal, and a search can merge
 * them. The array is never changed, and is compared by identity.
 *
 * @param current what is left of the part that is running
 * @param parts all parts of the sequence
 * @param from the index of the part that follows {@code current}
 */
record Sequence(Plan current, Plan[] parts, int from) implements Plan {
    /**
     * Walks through the parts until each way has found an operation, or has ended. A part that completes without an
     * operation may still have made remarks, which are carried over to the next part.
     */
    @Override
    public List<PlanMove> next(Machine m, Choosing choosing) {
        List<PlanMove> moves = new ArrayList<>();
        // For each distinct way to reach the part, the remarks that were made on that way.
        List<List<Remark>> remarkHistories = List.of(List.of());
        for (int index = from; index <= parts.length && !remarkHistories.isEmpty(); index++) {
            Plan part = index == from ? current : parts[index - 1];
            List<List<Remark>> completed = new ArrayList<>();
            for (PlanMove moveOfPart : part.next(m, choosing)) {
                for (List<Remark> earlier : remarkHistories) {
                    PlanMove move = moveOfPart.after(earlier);
                    boolean isLastPart = index == parts.length;
                    boolean waitsOrReturns = move.op() == null && !move.completes();
                    if (isLastPart || waitsOrReturns) {
                        moves.add(move);
                    } else if (move.op() != null) {
                        moves.add(new PlanMove(move.remarks(), move.op(), new Sequence(move.rest(), parts, index)));
                    } else if (!completed.contains(move.remarks())) {
                        completed.add(move.remarks());
                    }
                }
            }
            remarkHistories = completed;
        }
        return moves;
    }
}
