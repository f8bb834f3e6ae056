package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.DifferingStates.DifferingState;
import dev.pagetwin.checker.linux.search.TryCounts;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.tester.TransitionChecks;
import dev.pagetwin.checker.linux.search.tester.TransitionPlan;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Plans tests that repeat the moves that caused a difference from the base, on other kinds of memory. A wrong bit may
 * be harmless in a memfd, but lose data on a disk.
 */
final class DifferenceVariations {
    private final Corpus corpus;
    private final Dice dice;

    private final TryCounts<DifferingState> variedStates = new TryCounts<>();

    /** The key is the page properties that differ, such as saved tags. */
    private final Map<List<String>, TryCounts<Value>> triedValuesByDifference = new HashMap<>();

    DifferenceVariations(Corpus corpus, Dice dice) {
        this.corpus = corpus;
        this.dice = dice;
    }

    List<TransitionPlan> plan(int count) {
        // The states in which the kernels agreed until the last move.
        List<DifferingState> causes = corpus.differingStates().causes();
        if (causes.isEmpty()) {
            return List.of();
        }
        DifferingState cause = variedStates.takeLeastTried(causes, 1).get(0);
        State state = cause.state();
        List<Move> earlierMoves =
                state.moveCount() == 0 ? List.of() : state.beforeLastMove().moves();
        List<TransitionPlan> plans = new ArrayList<>();
        for (List<Value> newValues : drawChanges(cause, count)) {
            StartState start = corpus.validStartStates().nearestWith(state.start(), newValues);
            if (start != null) {
                plans.add(new TransitionPlan(
                        new State(start, earlierMoves),
                        List.of(state.lastMove()),
                        TransitionChecks.READ_BACK_AND_COMPARE_PAGES));
            }
        }
        return plans;
    }

    private List<List<Value>> drawChanges(DifferingState cause, int count) {
        List<Value> otherValues = dice.shuffled(Dimension.VALUES);
        otherValues.removeAll(cause.state().start().values());
        TryCounts<Value> tries =
                triedValuesByDifference.computeIfAbsent(cause.differingProperties(), _ -> new TryCounts<>());
        List<List<Value>> changes = new ArrayList<>();
        changes.add(drawDefaultValues());
        for (Value value : tries.takeLeastTried(otherValues, count - 1)) {
            changes.add(List.of(value));
        }
        return changes;
    }

    private List<Value> drawDefaultValues() {
        return StartState.DEFAULT.values().stream().filter(_ -> dice.oneIn(2)).toList();
    }
}
