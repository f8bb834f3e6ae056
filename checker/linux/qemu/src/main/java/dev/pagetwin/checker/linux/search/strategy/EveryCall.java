package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.state.AvailableMoves;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.tester.TransitionChecks;
import dev.pagetwin.checker.linux.search.tester.TransitionPlan;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The test generator of the command {@code explore}: a breadth-first search that tries every possible call in every
 * state that it reaches.
 *
 * <p>A <em>move</em> is a call on the folio under test. A <em>state</em> is a start state, such as "a swapped-out
 * shared folio", followed by some moves. A {@link Transition} is one test: one move, made in one state. A few moves are
 * marked as state-changing, and only these lead to further states that are explored.
 */
final class EveryCall extends TransitionSource {
    /**
     * Recognises a state that was reached before.
     *
     * @param observed a digest of the state's VMAs and pages
     */
    private record StateKey(StartState start, String observed) {}

    /** The most moves that a test makes after its start state. */
    private final int depth;

    /** The states that have been reached, and whose moves are yet to be tried. */
    private final Deque<State> frontier;

    private final Set<StateKey> reached = new HashSet<>();

    EveryCall(TransitionPlanner planner, List<StartState> starts, int depth) {
        super(planner);
        this.depth = depth;
        this.frontier = new ArrayDeque<>(starts.stream().map(State::new).toList());
    }

    @Override
    List<TransitionPlan> plans() {
        State state = frontier.poll();
        if (state == null) {
            return List.of();
        }
        AvailableMoves available = planner.availableMoves(state);
        // To recognise the state after a move, we need its key. The check COMPARE always computes that key.
        List<Move> movesNeedingKey = new ArrayList<>();
        if (state.moveCount() == 0) {
            // A test without a call gives the key of the start state itself.
            movesNeedingKey.add(Move.NO_CALL);
        }
        boolean exploresNextStates = state.moveCount() + 1 < depth;
        if (exploresNextStates) {
            movesNeedingKey.addAll(available.stateChanging());
        }
        List<Move> otherMoves = new ArrayList<>(available.all());
        otherMoves.removeAll(movesNeedingKey);
        // If there is a patch, the other moves are compared with the unpatched kernel only if they run changed code.
        TransitionChecks checksOfOtherMoves =
                corpus.kernels().hasChangedCode() ? TransitionChecks.COMPARE_IF_PATCH_RAN : TransitionChecks.COMPARE;
        return List.of(
                new TransitionPlan(state, movesNeedingKey, TransitionChecks.COMPARE),
                new TransitionPlan(state, otherMoves, checksOfOtherMoves));
    }

    /** Sets no limit on the work of a job, so that all moves of a state are tried. */
    @Override
    long stepsPerJob() {
        return Long.MAX_VALUE;
    }

    /** Adds the new states that a job's tests have reached to the frontier. */
    @Override
    public void learn(Job job, JobResult result) {
        super.learn(job, result);
        for (JobResult.TestedTransition tested : result.transitions()) {
            Transition transition = tested.transition();
            if (buildsState(transition)) {
                boolean isNew = reached.add(new StateKey(transition.from().start(), tested.key()));
                // A test without a call has only reached its start state, which is explored already.
                if (isNew && transition.hasCall()) {
                    frontier.add(transition.after());
                }
            }
        }
    }

    /** Whether a transition has built a state in which the search may make further moves. */
    private boolean buildsState(Transition transition) {
        if (transition.failed() || transition.after().moveCount() >= depth) {
            return false;
        }
        return transition.hasNoCall()
                || planner.availableMoves(transition.from()).stateChanging().contains(transition.move());
    }

    @Override
    public Map<String, Long> testsLeftOut() {
        return Map.of("states", (long) frontier.size());
    }
}
