package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.StartStates;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The options of a complete search of a kernel.
 *
 * @param depth the number of calls after a start state, at least 1
 * @param states each a few values, such as {@code backing=shared,folio=pmd}; empty for all start states
 */
public record ExploreRequest(int depth, List<String> states) {
    /** @throws BadInput if a value does not exist, or no kernel could have a state. */
    public ExploreRequest {
        startsIn(states, new StartStates(new Capabilities("", 4096, Map.of(), /* countsSlabs= */ true)), "");
    }

    List<StartState> starts(StartStates valid, Dice dice) {
        return states.isEmpty() ? valid.covering(dice) : startsIn(states, valid, " on this kernel");
    }

    private static List<StartState> startsIn(List<String> states, StartStates valid, String where) {
        List<StartState> starts = new ArrayList<>();
        for (String text : states) {
            StartState start;
            try {
                start = valid.vary(StartState.DEFAULT, StartState.valuesIn(text));
            } catch (IllegalArgumentException e) {
                throw new BadInput("--state: " + e.getMessage());
            }
            if (start == null) {
                throw new BadInput("--state: the values " + text + " do not go together" + where
                        + " (see pagetwin linux list states)");
            }
            starts.add(start);
        }
        return starts.stream().distinct().toList();
    }
}
