package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.StartState;
import java.util.HashMap;
import java.util.Map;

/** Rates a {@link Move} by how often it has been tried with each value of a {@link StartState}. */
final class MoveNovelty {
    private final Map<Move, int[]> triesWithValue = new HashMap<>();

    /** Higher is newer. */
    double rate(Move move, StartState start) {
        int[] tries = triesOf(move);
        double novelty = 0;
        for (Dimension.Value value : start.values()) {
            novelty += 1.0 / (1 + tries[value.id()]);
        }
        return novelty;
    }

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
