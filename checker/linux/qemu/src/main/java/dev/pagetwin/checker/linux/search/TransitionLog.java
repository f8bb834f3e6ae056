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
 * Stores the tests of a kernel search for the report, and marks those that could disclose a security bug. A test is a
 * {@link Transition}: one system call (a {@link Move}), made in one state of memory. A {@link State} is described by
 * the list of calls that lead to it.
 *
 * <p>A possible security bug is a <em>private failure</em>, with the result {@link Result#FAILED_PRIVATELY}. No report
 * may name the calls that lead to it.
 */
final class TransitionLog {
    /**
     * Once this many transitions are kept, a further one is kept only if it fails or differs from the unpatched kernel.
     */
    private static final int MAX_KEPT_TRANSITIONS = 300_000;

    /** The key is the state before the call, with the call appended to its list of calls. */
    private final Map<State, Transition> transitions = new LinkedHashMap<>();

    /** The states after the transitions that have failed privately. */
    private final Set<State> failedPrivately = new HashSet<>();

    /**
     * Stores a transition. If the same call was made in the same state before, the transition with the more significant
     * result is kept. {@link Result} is ordered by significance, so a failure replaces a pass.
     */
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

    /** Whether a test of this call in this state has been kept. */
    boolean contains(State from, Move move) {
        return transitions.containsKey(from.then(move));
    }

    /**
     * All kept transitions, with the shortest program first. If an earlier call of a transition's program has had a
     * private failure, the transition is marked as a private failure too.
     */
    List<Transition> transitions() {
        return transitions.values().stream()
                .map(transition ->
                        isPrivate(transition.after()) ? transition.withResult(Result.FAILED_PRIVATELY) : transition)
                .sorted(Comparator.comparingInt(
                        transition -> transition.program().calls().size()))
                .toList();
    }

    /**
     * Counts the transitions that differ from the unpatched kernel, but must not be shown because of a private failure.
     */
    long countPrivateDifferences() {
        return transitions.values().stream()
                .filter(transition -> !transition.differences().isEmpty() && isPrivate(transition.after()))
                .count();
    }

    /**
     * Whether a state must not be named in a report, because a private failure has occurred on the way to it. For a
     * state with the calls A and B, this checks the state before A, the state after A, and the state after B.
     */
    boolean isPrivate(State state) {
        return IntStream.rangeClosed(0, state.moveCount())
                .mapToObj(state::afterFirstMoves)
                .anyMatch(failedPrivately::contains);
    }
}
