package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.StartState;
import java.util.HashMap;
import java.util.Map;

/**
 * Rates how new it would be to test a call in a state of memory. The call is given as a {@link Move}.
 *
 * <p>A {@link StartState} has one <em>value</em> for each property of the folio under test, such as {@code folio=pmd}.
 * This class counts how often each move has been tried with each value.
 */
final class MoveNovelty {
    /** For each move, the number of tries with each value, by the value's id. */
    private final Map<Move, int[]> triesWithValue = new HashMap<>();

    /**
     * Rates a move in a start state; higher is newer. Each value of the state adds 1/(n+1), where n is how often the
     * move has been tried with that value.
     */
    double rate(Move move, StartState start) {
        int[] tries = triesOf(move);
        double novelty = 0;
        for (Dimension.Value value : start.values()) {
            novelty += 1.0 / (1 + tries[value.id()]);
        }
        return novelty;
    }

    /** Counts one try of a move with each value of a start state. */
    void countTry(Move move, StartState start) {
        int[] tries = triesOf(move);
        for (Dimension.Value value : start.values()) {
            tries[value.id()]++;
        }
    }

    private int[] triesOf(Move move) {
        return triesWithValue.computeIfAbsent(move, _ -> new int[Dimension.VALUES.size()]);
    }
}
