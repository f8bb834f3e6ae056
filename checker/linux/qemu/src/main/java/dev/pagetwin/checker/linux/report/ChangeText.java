package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.triage.compare.Change;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Describes a behaviour change. The search follows one by chains of further calls, to see if it does harm later. */
public final class ChangeText {
    private ChangeText() {}

    public static String headline(Change change) {
        return describeState(change.state()) + ", " + change.difference() + "; "
                + Phrases.count(change.transitions().size(), "transition");
    }

    private static String describeState(State state) {
        String calls = state.moves().stream().map(move -> move.type().text()).collect(Collectors.joining(", "));
        return (calls.isEmpty() ? "" : "after " + calls + " ") + "in state " + state.start();
    }

    public static List<String> details(Change change, List<Transition> transitions) {
        List<String> lines = new ArrayList<>(
                change.program().toString().lines().map(line -> "    " + line).toList());
        if (!change.otherObservableNames().isEmpty()) {
            lines.addAll(Wrap.words("  also: ", String.join(", ", change.otherObservableNames())));
        }
        lines.add("  " + describeFollowUp(change, transitions));
        return lines;
    }

    private static String describeFollowUp(Change change, List<Transition> transitions) {
        Set<State> statesWithChange =
                change.transitions().stream().map(Transition::after).collect(Collectors.toSet());
        List<Transition> later = transitions.stream()
                .filter(transition ->
                        transition.wasEffectChecked() && callsSince(statesWithChange, transition.after()) > 0)
                .toList();
        if (later.isEmpty()) {
            return "not followed by further calls";
        }
        int longest = later.stream()
                .mapToInt(transition -> callsSince(statesWithChange, transition.after()))
                .max()
                .orElseThrow();
        // A later failure is not mentioned: it may be a bug of the base, or a security bug that must not be published.
        String harm = later.stream().anyMatch(Transition::failed) ? "" : " without harm";
        return "followed" + harm + " by " + describeChains(later.size(), longest);
    }

    /** The number of calls since the first of the {@code earlier} states on the way to {@code state}, or else 0. */
    private static int callsSince(Set<State> earlier, State state) {
        for (int depth = 0; depth < state.moveCount(); depth++) {
            if (earlier.contains(state.afterFirstMoves(depth))) {
                return state.moveCount() - depth;
            }
        }
        return 0;
    }

    static String describeChains(long count, int calls) {
        return Phrases.count(count, "chain") + " of up to " + Phrases.count(calls, "more call") + " and a read-back";
    }
}
