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
 * Notes the untested values of start states, such as {@code folio=pmd}. A value is unreached if the budget ended first,
 * and unconfirmed if the pages never showed it.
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
        Set<Dimension.Value> attempted = new HashSet<>();
        Set<Dimension.Value> confirmed = new HashSet<>();
        for (Transition transition : transitions) {
            StartState start = transition.from().start();
            // Only a transition that has read the pages right after building its start state can confirm a value.
            boolean observesStartState =
                    transition.after().moveCount() == 0 && !transition.pages().isEmpty();
            if (observesStartState) {
                // countsAsTestOf() drops the values that normally show in the pages, but cannot in this start state.
                start.values().stream().filter(start::countsAsTestOf).forEach(attempted::add);
                start.confirmedBy(transition.pages()).stream()
                        .filter(start::countsAsTestOf)
                        .forEach(confirmed::add);
            }
        }
        Set<Dimension.Value> unconfirmed = new HashSet<>(attempted);
        unconfirmed.removeAll(confirmed);
        if (!unconfirmed.isEmpty()) {
            summary.detailNote(
                    Topic.SKIPPED, names(unconfirmed) + ": did not arise in the start states that were observed");
        }
    }

    private static String names(Set<Dimension.Value> values) {
        return Dimension.VALUES.stream()
                .filter(values::contains)
                .map(Object::toString)
                .collect(Collectors.joining(", "));
    }
}
