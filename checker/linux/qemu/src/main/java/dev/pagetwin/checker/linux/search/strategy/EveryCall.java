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
 * The breadth-first search of {@code explore}. In each state it makes all {@link AvailableMoves}. The state after each
 * state-changing move joins the frontier, unless an equal state was reached before. A test has at most {@code depth}
 * moves.
 */
final class EveryCall extends TransitionSource {
    /** States with the same start and the same {@link JobResult.TestedTransition#key} count as one. */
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
        // Only a full comparison gives the key of the state that a move leads to.
        List<Move> movesNeedingKey = new ArrayList<>();
        if (state.moveCount() == 0) {
            movesNeedingKey.add(Move.NO_CALL);
        }
        if (state.moveCount() < depth - 1) {
            movesNeedingKey.addAll(available.stateChanging());
        }
        List<Move> otherMoves = new ArrayList<>(available.all());
        otherMoves.removeAll(movesNeedingKey);
        return List.of(
                new TransitionPlan(state, movesNeedingKey, TransitionChecks.COMPARE),
                new TransitionPlan(
                        state,
                        otherMoves,
                        corpus.kernels().hasChangedCode()
                                ? TransitionChecks.COMPARE_IF_PATCH_RAN
                                : TransitionChecks.COMPARE));
    }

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
