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

/**
 * Describes a <em>behaviour change</em> for a report: a difference between the patched and the unpatched kernel that
 * the specification allows.
 *
 * <p>A search finds such changes by trying system calls in many states of memory. One call in one state is a
 * {@link Transition}. To see whether a change does harm later, the search <em>follows</em> it: it makes chains of
 * further calls from the state after the change.
 */
public final class ChangeText {
    private ChangeText() {}

    /** A behaviour change in one line. */
    public static String headline(Change change) {
        return describeState(change.state()) + ", " + change.difference() + "; "
                + Phrases.count(change.transitions().size(), "transition");
    }

    /**
     * Describes a state by its start state and the calls (its "moves") that were made from there, such as
     * {@code after mlock, mremap in state folio=pmd}.
     */
    private static String describeState(State state) {
        String calls = state.moves().stream().map(move -> move.type().text()).collect(Collectors.joining(", "));
        return (calls.isEmpty() ? "" : "after " + calls + " ") + "in state " + state.start();
    }

    /**
     * Returns the lines that explain a behaviour change: the program that shows it, the other observed values that
     * differ too, and how far the search has followed the change.
     *
     * @param transitions all transitions of the search
     */
    public static List<String> details(Change change, List<Transition> transitions) {
        List<String> lines = new ArrayList<>(
                change.program().toString().lines().map(line -> "    " + line).toList());
        if (!change.otherObservableNames().isEmpty()) {
            lines.addAll(Wrap.words("  also: ", String.join(", ", change.otherObservableNames())));
        }
        lines.add("  " + describeFollowUp(change, transitions));
        return lines;
    }

    /** Says how many further calls the search has made after a behaviour change, and whether all of them passed. */
    private static String describeFollowUp(Change change, List<Transition> transitions) {
        Set<State> statesWithChange =
                change.transitions().stream().map(Transition::after).collect(Collectors.toSet());
        // The transitions that come after one of these states, and whose effect the search has checked. Each is the end
        // of one chain of further calls.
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
        // If a later call has failed, the text omits "without harm", but does not mention the failure. That failure may
        // be a bug of the unpatched kernel, or a security bug that must not be published.
        String harm = later.stream().anyMatch(Transition::failed) ? "" : " without harm";
        return "followed" + harm + " by " + describeChains(later.size(), longest);
    }

    /**
     * If the calls that lead to {@code state} pass through one of the {@code earlier} states, returns the number of
     * calls after the first such state. Otherwise returns 0.
     */
    private static int callsSince(Set<State> earlier, State state) {
        for (int depth = 0; depth < state.moveCount(); depth++) {
            if (earlier.contains(state.afterFirstMoves(depth))) {
                return state.moveCount() - depth;
            }
        }
        return 0;
    }

    /** For example "3 chains of up to 2 more calls and a read-back". A read-back checks the data and tags. */
    static String describeChains(long count, int calls) {
        return Phrases.count(count, "chain") + " of up to " + Phrases.count(calls, "more call") + " and a read-back";
    }
}
