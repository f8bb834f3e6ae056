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
 * Derives new tests from an earlier test that did something new, such as running new kernel code. The earlier test is a
 * {@link Transition}: one call, made in one state of memory. The new tests are of two kinds, and run as one job:
 *
 * <ol>
 *   <li>Similar calls, and a few that reach the patch, instead of the transition's call.
 *   <li>Further calls after the transition's call, since a wrong state may do harm only later.
 * </ol>
 *
 * <p>A {@link Move} is a {@link Call} whose pages are given relative to the folio under test, so that it can be made in
 * any state. A {@link TransitionPlan} lists the moves to test in one state.
 */
final class FollowingCalls extends TransitionSource {
    /** The earlier tests to start from. */
    private final CorpusQueue queue;

    /**
     * How often each state-changing move was planned after a transition. The key is a hash of the transition's path
     * through the code that the patch changes. So transitions that ran the same changed code share their counts.
     */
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

    /** Returns other moves with the same type of call. */
    private List<Move> similarMoves(Transition transition) {
        List<Move> offered = planner.shuffleAndThinOut(
                planner.availableMoves(transition.from()).all());
        if (transition.hasCall()) {
            return offered.stream()
                    .filter(move -> move.type() == transition.move().type())
                    .limit(SEVERAL_CALLS)
                    .toList();
        }
        // This transition has no call of its own: it only builds its state and reads the pages back. Any call that
        // built the state may have reached the patch, so each type of those calls gets one move.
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

    /**
     * Plans moves in the state after a transition: the same move again, moves that reach the patch, moves that change
     * the state of the pages, and then random ones.
     */
    private TransitionPlan callsAfter(Transition transition) {
        State after = transition.after();
        AvailableMoves available = planner.availableMoves(after);
        int pathHash = transition.reach().path();
        TryCounts<Move> tries = triedStateChangesByPathHash.computeIfAbsent(pathHash, _ -> new TryCounts<>());
        List<Move> moves = new ArrayList<>(List.of(transition.move()));
        moves.addAll(planner.movesReachingPatch(after, SEVERAL_CALLS));
        moves.addAll(tries.takeLeastTried(planner.shuffleAndThinOut(available.stateChanging()), SEVERAL_CALLS));
        moves.addAll(planner.shuffleAndThinOut(available.all(), MANY_CALLS));
        // A read-back swaps the pages out and checks their contents. If the transition's call has run the patch, the
        // pages may be damaged already, so every new move gets a read-back. Otherwise a new move gets a read-back only
        // if that move itself runs the patch. The planner may override both choices.
        TransitionChecks checks =
                transition.ranPatch() ? TransitionChecks.READ_BACK : TransitionChecks.READ_BACK_IF_PATCH_RAN;
        return planner.plan(after, moves, checks);
    }
}
