package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.StartState;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Words the notes on the values of start states, such as {@code folio=pmd}, that a search has not tested. There are two
 * reasons for that:
 *
 * <ul>
 *   <li>A value is <em>unreached</em> if the budget has ended before the search tried it.
 *   <li>A value is <em>unconfirmed</em> if the search tried to build it, but the kernel's pages never showed it. That
 *       happens, for example, if the kernel does not grant a THP.
 * </ul>
 */
final class StartValueNotes {
    private StartValueNotes() {}

    static void addUnreached(KernelSummary summary, List<StartState> starts, List<Transition> transitions) {
        Set<Dimension.Value> unreached =
                starts.stream().flatMap(start -> start.values().stream()).collect(Collectors.toSet());
        for (Transition transition : transitions) {
            transition.from().start().values().forEach(unreached::remove);
        }
        if (!unreached.isEmpty() && !transitions.isEmpty()) {
            summary.backgroundNote(
                    Topic.SKIPPED,
                    Phrases.count(unreached.size(), "value") + " of start states: not reached within the budget");
            summary.detailNote(Topic.LEFT_OUT, names(unreached));
        }
    }

    static void addUnconfirmed(KernelSummary summary, List<Transition> transitions) {
        Set<Dimension.Value> unconfirmed = new HashSet<>();
        Set<Dimension.Value> confirmed = new HashSet<>();
        for (Transition transition : transitions) {
            StartState start = transition.from().start();
            // The transition has made no call beyond building its start state, and has observed the pages.
            boolean observesStartState =
                    transition.after().moveCount() == 0 && !transition.pages().isEmpty();
            if (observesStartState) {
                // Skip the values that the pages cannot show in this start state.
                start.values().stream().filter(start::countsAsTestOf).forEach(unconfirmed::add);
                start.confirmedBy(transition.pages()).stream()
                        .filter(start::countsAsTestOf)
                        .forEach(confirmed::add);
            }
        }
        unconfirmed.removeAll(confirmed);
        if (!unconfirmed.isEmpty()) {
            summary.detailNote(
                    Topic.SKIPPED, names(unconfirmed) + ": did not arise in the start states that were observed");
        }
    }

    /** Lists values in their standard order, separated by commas. */
    private static String names(Set<Dimension.Value> values) {
        return Dimension.VALUES.stream()
                .filter(values::contains)
                .map(Object::toString)
                .collect(Collectors.joining(", "));
    }
}
