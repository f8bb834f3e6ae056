package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.ValidStartStates;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The options of {@code linux explore}, which makes every call in each state that it builds.
 *
 * @param depth the most calls after a start state, at least 1
 * @param states the values of {@code --state}; empty for a set that covers every valid pair of values
 */
public record ExploreRequest(int depth, List<String> states) {
    /** @throws BadInput if a value does not exist, or no kernel could have a state. */
    public ExploreRequest {
        // Find mistakes before anything boots, by parsing the states for a kernel that lacks no feature.
        Capabilities complete = new Capabilities("", /* pageSize= */ 4096, Map.of(), /* countsSlabs= */ true);
        parseStates(states, new ValidStartStates(complete), "");
    }

    List<StartState> starts(ValidStartStates valid, Dice dice) {
        return states.isEmpty() ? valid.covering(dice) : parseStates(states, valid, " on this kernel");
    }

    /** {@code where} is added to the message about an impossible state. */
    private static List<StartState> parseStates(List<String> states, ValidStartStates valid, String where) {
        List<StartState> starts = new ArrayList<>();
        for (String text : states) {
            StartState start;
            try {
                start = valid.nearestWith(StartState.DEFAULT, StartState.valuesIn(text));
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
