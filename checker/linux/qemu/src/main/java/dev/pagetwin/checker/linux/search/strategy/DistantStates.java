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
 * Tries calls in start states far from those tested so far. A <em>directed</em> batch repeats the calls of novel
 * transitions with many values changed. An <em>undirected</em> batch makes arbitrary calls in one of the
 * {@link #coveringStarts}.
 */
final class DistantStates extends TransitionSource {
    private static final int VALUES_CHANGED = 12;

    /** Start states that cover every valid pair of values, unless the user has named others. */
    private final List<StartState> coveringStarts;

    private final boolean endsAtPatch;

    private final CorpusQueue queue;

    /** The key is a hash of the path through the patch's code. */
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

    /** Other sources need a call that runs the patch without an injected failure, and none may be known at first. */
    static DistantStates untilPatchRuns(TransitionPlanner planner, List<StartState> coveringStarts) {
        return new DistantStates(planner, coveringStarts, /* endsAtPatch= */ true);
    }

    @Override
    List<TransitionPlan> plans() {
        if (endsAtPatch && corpus.hasRunPatchWithoutInjection()) {
            return List.of();
        }
        // A directed batch needs a patch, and an earlier test to repeat.
        boolean mustBeUndirected =
                !corpus.kernels().hasChangedCode() || corpus.novelTransitions().isEmpty();
        if (mustBeUndirected || drawsUndirectedBatch()) {
            return List.of(anyCallsIn(new State(nextStart())));
        }
        List<TransitionPlan> plans = new ArrayList<>();
        for (Transition transition : queue.nextTransitions(STATES_PER_JOB)) {
            State state = new StateBlender(corpus, dice).stateTowards(transition, drawTargetState(transition));
            plans.add(planner.repeatIn(state, transition));
        }
        return plans;
    }

    private boolean drawsUndirectedBatch() {
        boolean someChangedFunctionHasNotRun = corpus.maxUsefulDistance() == Distance.ELSEWHERE;
        return dice.oneIn(someChangedFunctionHasNotRun ? 2 : 10);
    }

    private TransitionPlan anyCallsIn(State state) {
        List<Move> moves = new ArrayList<>(List.of(Move.NO_CALL));
        moves.addAll(planner.leastTriedMoves(state, /* wanted= */ _ -> true, MANY_CALLS));
        return planner.plan(state, moves, TransitionChecks.READ_BACK_IF_PATCH_RAN);
    }

    /**
     * The {@link #coveringStarts} rarely have a value that conflicts with many others, so two times in three the target
     * is the test's own start state with the least tried values.
     */
    private StartState drawTargetState(Transition transition) {
        if (dice.oneIn(3)) {
            return nextStart();
        }
        TryCounts<Dimension.Value> tries =
                triedValuesByPath.computeIfAbsent(transition.reach().path(), _ -> new TryCounts<>());
        List<Dimension.Value> leastTried = tries.takeLeastTried(dice.shuffled(Dimension.VALUES), VALUES_CHANGED);
        return transition.from().start().with(leastTried);
    }

    private StartState nextStart() {
        return coveringStarts.get(startsUsed++ % coveringStarts.size());
    }
}
