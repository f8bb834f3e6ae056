package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.TryCounts;
import dev.pagetwin.checker.linux.search.state.AvailableMoves;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.tester.TransitionChecks;
import dev.pagetwin.checker.linux.search.tester.TransitionPlan;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Follows a novel transition with similar calls in its place, and with further calls after it, since a wrong state may
 * do harm only later.
 */
final class FollowingCalls extends TransitionSource {
    private final CorpusQueue queue;

    /** Transitions that took the same path through the changed code share their counts. */
    private final Map<Integer, TryCounts<Move>> triedStateChangesByPathHash = new HashMap<>();

    FollowingCalls(TransitionPlanner planner) {
        super(planner);
        this.queue = CorpusQueue.repeating(planner.corpus(), Transition::hasNoInjectedFailure);
    }

    @Override
    List<TransitionPlan> plans() {
        Transition transition = queue.nextTransition();
        return transition == null ? List.of() : List.of(callsInstead(transition), callsAfter(transition));
    }

    private TransitionPlan callsInstead(Transition transition) {
        List<Move> moves = new ArrayList<>(similarMoves(transition));
        moves.addAll(planner.movesReachingPatch(transition.from(), FEW_CALLS));
        return planner.plan(transition.from(), moves, TransitionChecks.READ_BACK_IF_PATCH_RAN);
    }

    private List<Move> similarMoves(Transition transition) {
        List<Move> offered = planner.shuffleAndThinOut(
                planner.availableMoves(transition.from()).all());
        if (transition.hasCall()) {
            return offered.stream()
                    .filter(move -> move.type() == transition.move().type())
                    .limit(SEVERAL_CALLS)
                    .toList();
        }
        // This transition only builds its state. Any call of that may have reached the patch, so each type gets one
        // move.
        Set<CallType> typesLeft = new HashSet<>(
                transition.program().calls().stream().map(Call::type).toList());
        List<Move> moves = new ArrayList<>();
        for (Move move : offered) {
            if (typesLeft.remove(move.type())) {
                moves.add(move);
            }
        }
        return moves;
    }

    private TransitionPlan callsAfter(Transition transition) {
        State after = transition.after();
        AvailableMoves available = planner.availableMoves(after);
        int pathHash = transition.reach().path();
        TryCounts<Move> tries = triedStateChangesByPathHash.computeIfAbsent(pathHash, _ -> new TryCounts<>());
        List<Move> moves = new ArrayList<>(List.of(transition.move()));
        moves.addAll(planner.movesReachingPatch(after, SEVERAL_CALLS));
        moves.addAll(tries.takeLeastTried(planner.shuffleAndThinOut(available.stateChanging()), SEVERAL_CALLS));
        moves.addAll(planner.shuffleAndThinOut(available.all(), MANY_CALLS));
        // If the transition's call has run the patch, the pages may be damaged already, so every new move gets a
        // read-back.
        TransitionChecks checks =
                transition.ranPatch() ? TransitionChecks.READ_BACK : TransitionChecks.READ_BACK_IF_PATCH_RAN;
        return planner.plan(after, moves, checks);
    }
}
