package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import java.util.ArrayList;
import java.util.List;

/**
 * Makes a new state of memory for a call that has been tested before. The new state should be different, but the call
 * should still take the same path through the code that the patch changes.
 *
 * <p>The earlier test is a {@link Transition}. Its state begins with a {@link StartState}, which has one <em>value</em>
 * for each property of the folio under test, such as {@code folio=pmd} or {@code place=swap}.
 *
 * @param corpus the results of the search so far
 */
record StateBlender(Corpus corpus, Dice dice) {
    /**
     * Returns a transition's state, with some values of its start state replaced by the values of {@code target}.
     *
     * <p>Suppose that the target has {@code place=swap}, and the corpus estimates a chance of 30 % that the call keeps
     * its path with that value. Then the value is adopted 30 % of the time. A value that would make the state invalid
     * is never adopted.
     */
    State stateTowards(Transition transition, StartState target) {
        StartState start = transition.from().start();
        List<Dimension.Value> drawnValues = dice.shuffled(target.values());
        drawnValues.removeIf(value -> !dice.withProbability(corpus.chanceToRunSamePatchCode(transition, value)));
        // For each property whose target value was not drawn, the new state must keep the old value.
        List<Dimension.Value> requiredValues = new ArrayList<>(start.values());
        requiredValues.removeIf(value -> drawnValues.contains(target.values().get(value.dimensionIndex())));
        // Adopt the drawn values one by one. Skip a value if no valid state has it together with the required values.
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
