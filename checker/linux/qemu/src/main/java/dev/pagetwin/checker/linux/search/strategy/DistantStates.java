package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.Corpus.Distance;
import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.TryCounts;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.tester.TransitionChecks;
import dev.pagetwin.checker.linux.search.tester.TransitionPlan;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The part of the directed search that makes large jumps between start states. It has two kinds of job:
 *
 * <ul>
 *   <li>Mostly it takes transitions from the corpus, and repeats each call in a state with many other values.
 *   <li>Otherwise it makes many arbitrary calls in the next of the covering start states, which together have every
 *       pair of values. It does so in half of its jobs while a changed function has not run, and always if there is no
 *       patch or the corpus is empty.
 * </ul>
 */
final class DistantStates extends TransitionSource {
    private static final int VALUES_CHANGED = 12;

    private final List<StartState> coveringStarts;
    private final boolean endsAtPatch;
    private final CorpusQueue queue;
    private final Map<Integer, TryCounts<Dimension.Value>> triedValuesByPath = new HashMap<>();
    private int startsUsed;

    DistantStates(TransitionPlanner planner, List<StartState> coveringStarts) {
        this(planner, coveringStarts, /* endsAtPatch= */ false);
    }

    private DistantStates(TransitionPlanner planner, List<StartState> coveringStarts, boolean endsAtPatch) {
        super(planner);
        this.coveringStarts = coveringStarts;
        this.endsAtPatch = endsAtPatch;
        this.queue = CorpusQueue.repeating(planner.corpus(), Transition::hasNoInjectedFailure);
    }

    /**
     * A source that ends once a call has run the patch. Other strategies need such a call, and the index may have none.
     */
    static DistantStates untilPatchRuns(TransitionPlanner planner, List<StartState> coveringStarts) {
        return new DistantStates(planner, coveringStarts, /* endsAtPatch= */ true);
    }

    @Override
    List<TransitionPlan> plans() {
        if (endsAtPatch && corpus.hasRunPatchWithoutInjection()) {
            return List.of();
        }
        boolean undirected =
                !corpus.kernels().hasChangedCode() || corpus.novelTransitions().isEmpty();
        if (undirected || dice.oneIn(corpus.maxUsefulDistance() == Distance.ELSEWHERE ? 2 : 10)) {
            return List.of(anyCallsIn(new State(nextStart())));
        }
        List<TransitionPlan> plans = new ArrayList<>();
        for (Transition transition : queue.next(STATES_PER_JOB)) {
            State state = planner.stateTowards(transition, drawTargetState(transition));
            plans.add(planner.repeatIn(state, transition));
        }
        return plans;
    }

    private TransitionPlan anyCallsIn(State state) {
        List<Move> moves = new ArrayList<>(List.of(Move.NO_CALL));
        moves.addAll(planner.leastTriedMoves(state, move -> true, MANY_CALLS));
        return planner.plan(state, moves, TransitionChecks.READ_BACK_IF_PATCH_RAN);
    }

    /**
     * Draws the start state towards which a transition's state is changed: a covering state, or the transition's own
     * with the values that its path has tried least. Covering states alone would rarely have a value with many
     * conflicts.
     */
    private StartState drawTargetState(Transition transition) {
        if (dice.oneIn(3)) {
            return nextStart();
        }
        TryCounts<Dimension.Value> tries =
                triedValuesByPath.computeIfAbsent(transition.reach().path(), absent -> new TryCounts<>());
        return transition.from().start().with(tries.takeLeastTried(dice.shuffled(Dimension.VALUES), VALUES_CHANGED));
    }

    private StartState nextStart() {
        return coveringStarts.get(startsUsed++ % coveringStarts.size());
    }
}
