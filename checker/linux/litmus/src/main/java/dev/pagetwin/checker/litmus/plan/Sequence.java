package dev.pagetwin.checker.litmus.plan;

import dev.pagetwin.spec.Machine;
import java.util.ArrayList;
import java.util.List;

/**
 * The plan of {@link Plans#sequence}. A record, so that two ways to the same part are equal, and a search can merge
 * them. The array is never changed, and is compared by identity.
 */
record Sequence(Plan current, Plan[] parts, int nextPart) implements Plan {
    /** The remarks of a part that completes without an operation are carried over to the next part. */
    @Override
    public List<PlanMove> nextMoves(Machine m, KernelChoices kernel) {
        List<PlanMove> moves = new ArrayList<>();
        // For each distinct branch that reaches the running part, the remarks that the branch has made so far.
        List<List<Remark>> remarksByBranch = List.of(List.of());
        for (int following = nextPart; following <= parts.length && !remarksByBranch.isEmpty(); following++) {
            Plan running = following == nextPart ? current : parts[following - 1];
            boolean isLastPart = following == parts.length;
            List<List<Remark>> remarksForFollowingPart = new ArrayList<>();
            for (PlanMove moveOfPart : running.nextMoves(m, kernel)) {
                for (List<Remark> earlier : remarksByBranch) {
                    PlanMove move = moveOfPart.withEarlierRemarks(earlier);
                    boolean waitsOrEndsCall = move.op() == null && !move.completesPart();
                    if (isLastPart || waitsOrEndsCall) {
                        moves.add(move);
                    } else if (move.op() != null) {
                        moves.add(new PlanMove(
                                move.remarks(), move.op(), new Sequence(move.remainingPlan(), parts, following)));
                    } else if (!remarksForFollowingPart.contains(move.remarks())) {
                        remarksForFollowingPart.add(move.remarks());
                    }
                }
            }
            remarksByBranch = remarksForFollowingPart;
        }
        return moves;
    }
}
