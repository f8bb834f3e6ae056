package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.search.Transition.Result;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.State;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Stores transitions for the report. No report may name the calls that lead to a private failure, which is a possible
 * security bug.
 */
final class TransitionLog {
    /** Beyond this, a transition is kept only if it fails or differs from the base. */
    private static final int MAX_KEPT_TRANSITIONS = 300_000;

    /** The key is the state before the call, with the call appended to its list of calls. */
    private final Map<State, Transition> transitions = new LinkedHashMap<>();

    private final Set<State> failedPrivately = new HashSet<>();

    /** If a transition is tested twice, the more significant {@link Result} is kept. */
    void add(Transition transition) {
        if (transition.result() == Result.FAILED_PRIVATELY) {
            failedPrivately.add(transition.after());
        }
        if (transitions.size() < MAX_KEPT_TRANSITIONS || transition.hasDifferences() || transition.failed()) {
            transitions.merge(transition.from().then(transition.move()), transition, TransitionLog::moreSignificant);
        }
    }

    private static Transition moreSignificant(Transition earlier, Transition later) {
        return later.result().compareTo(earlier.result()) > 0 ? later : earlier;
    }

    boolean contains(State from, Move move) {
        return transitions.containsKey(from.then(move));
    }

    /** The shortest program first. A transition that follows a private failure is marked as one too. */
    List<Transition> transitions() {
        return transitions.values().stream()
                .map(transition ->
                        isPrivate(transition.after()) ? transition.withResult(Result.FAILED_PRIVATELY) : transition)
                .sorted(Comparator.comparingInt(
                        transition -> transition.program().calls().size()))
                .toList();
    }

    long countPrivateDifferences() {
        return transitions.values().stream()
                .filter(transition -> !transition.differences().isEmpty() && isPrivate(transition.after()))
                .count();
    }

    /** Whether a private failure has occurred on the way to a state. */
    boolean isPrivate(State state) {
        return IntStream.rangeClosed(0, state.moveCount())
                .mapToObj(state::afterFirstMoves)
                .anyMatch(failedPrivately::contains);
    }
}
