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
 * The breadth-first search of {@code explore}: tries every move in every state that it reaches. Only state-changing
 * moves lead to further states.
 */
final class EveryCall extends TransitionSource {
    /** {@code observed} is a digest of the state's VMAs and pages. */
    private record StateKey(StartState start, String observed) {}

    private final int depth;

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
