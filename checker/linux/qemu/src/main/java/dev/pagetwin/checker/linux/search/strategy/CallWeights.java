package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallRow.Condition;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.List;
import java.util.Set;

/** Turns the weights of the call table into those of one program. Arrays are indexed by the ordinal of the type. */
final class CallWeights {
    /** The weight of a call that a program makes often. */
    static final int COMMON = 30;

    /** A call with at least this weight is left out less often. */
    private static final int FREQUENT = 16;

    private static final int STRESS_FACTOR = 3;

    private static final List<CallRow> ROWS = CallTable.rows();
    private static final List<String> FAMILIES = List.of("uffd", "vma", "swap", "sharing", "file");

    private CallWeights() {}

    /** Draws the weights of a program with these conditions: many calls get 0, and one family is stressed. */
    static int[] draw(Dice dice, Set<Condition> program) {
        int keptInEight = dice.of(1, 2, 3, 5);
        int[] weights = new int[ROWS.size()];
        for (CallRow row : ROWS) {
            int weight = row.has(CallRow.Flag.RARE) && !dice.oneIn(8)
                    ? 0
                    : row.weight().in(program);
            boolean kept = row.has(CallRow.Flag.ALWAYS) || dice.below(8) < keptInEight + (weight >= FREQUENT ? 2 : 0);
            weights[row.type().ordinal()] = kept ? weight * dice.of(1, 1, 2, 3) : 0;
        }
        String family = dice.of(FAMILIES);
        for (CallRow row : ROWS) {
            if (row.family().equals(family)) {
                weights[row.type().ordinal()] *= STRESS_FACTOR;
            }
        }
        // Calls that are of little use alone bring their partners.
        follow(weights, CallType.FORK, CallType.EXIT, 4);
        follow(weights, CallType.FORK, CallType.RECLAIM, program.contains(Condition.HUGETLB) ? 100 : 3);
        follow(weights, CallType.DMA, CallType.PIN, 3);
        follow(weights, CallType.MLOCK, CallType.MUNLOCK, 2);
        return weights;
    }

    /** Gives the follower at least the leader's weight divided by {@code divisor}. */
    private static void follow(int[] weights, CallType leader, CallType follower, int divisor) {
        weights[follower.ordinal()] = Math.max(weights[follower.ordinal()], weights[leader.ordinal()] / divisor);
    }
}
