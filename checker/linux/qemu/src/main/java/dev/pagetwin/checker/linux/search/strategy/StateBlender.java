package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import java.util.ArrayList;
import java.util.List;

/** Varies the state of a transition, so that its call should still take the same path through the changed code. */
record StateBlender(Corpus corpus, Dice dice) {
    /** Adopts each valid value of {@code target} with the estimated chance that the call keeps its path. */
    State stateTowards(Transition transition, StartState target) {
        StartState start = transition.from().start();
        List<Dimension.Value> drawnValues = dice.shuffled(target.values());
        drawnValues.removeIf(value -> !dice.withProbability(corpus.chanceToRunSamePatchCode(transition, value)));
        List<Dimension.Value> requiredValues = new ArrayList<>(start.values());
        requiredValues.removeIf(value -> drawnValues.contains(target.values().get(value.dimensionIndex())));
        for (Dimension.Value value : drawnValues) {
            requiredValues.add(value);
            StartState varied = corpus.validStartStates().nearestWith(start, requiredValues);
            if (varied == null) {
                requiredValues.remove(value);
            } else {
                start = varied;
            }
        }
        return new State(start, transition.from().moves());
    }
}
