package dev.pagetwin.checker.linux.search.strategy.random;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallRow.Condition;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.List;
import java.util.Set;

/**
 * Swarm testing: of the weights in the {@link CallTable}, a program leaves out most types and stresses one family.
 * Arrays of weights are indexed by the ordinal of the {@link CallType}.
 */
final class CallWeights {
    static final int COMMON = 30;

    /** A call with at least this weight is left out less often. */
    private static final int FREQUENT = 16;

    private static final int STRESS_FACTOR = 3;

    private static final List<CallRow> ROWS = CallTable.rows();
    private static final List<String> FAMILIES = List.of("uffd", "vma", "swap", "sharing", "file");

    private CallWeights() {}

    static int[] draw(Dice dice, Set<Condition> conditions) {
        int keptInEight = dice.of(1, 2, 3, 5);
        int[] weights = new int[ROWS.size()];
        for (CallRow row : ROWS) {
            boolean isRareAndSkipped = row.has(CallRow.Flag.RARE) && !dice.oneIn(8);
            int weight = isRareAndSkipped ? 0 : row.weight().forConditions(conditions);
            int oddsInEight = weight >= FREQUENT ? keptInEight + 2 : keptInEight;
            boolean kept = row.has(CallRow.Flag.ALWAYS) || dice.timesOutOf(oddsInEight, 8);
            weights[row.type().ordinal()] = kept ? weight * dice.of(1, 1, 2, 3) : 0;
        }
        String family = dice.of(FAMILIES);
        for (CallRow row : ROWS) {
            if (row.family().equals(family)) {
                weights[row.type().ordinal()] *= STRESS_FACTOR;
            }
        }
        // Some calls test little unless the program also makes a related call.
        addPartner(weights, CallType.FORK, CallType.EXIT, 4);
        addPartner(weights, CallType.FORK, CallType.RECLAIM, conditions.contains(Condition.HUGETLB) ? 100 : 3);
        addPartner(weights, CallType.DMA, CallType.PIN, 3);
        addPartner(weights, CallType.MLOCK, CallType.MUNLOCK, 2);
        return weights;
    }

    private static void addPartner(int[] weights, CallType call, CallType partner, int divisor) {
        weights[partner.ordinal()] = Math.max(weights[partner.ordinal()], weights[call.ordinal()] / divisor);
    }
}
