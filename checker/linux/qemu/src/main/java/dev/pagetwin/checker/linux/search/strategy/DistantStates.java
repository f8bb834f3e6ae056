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
 * A test generator that tries calls in start states far from those tested so far. A <em>start state</em> describes the
 * pages with which a test begins, by a list of <em>values</em> such as {@code folio=pmd} and {@code place=swap}. A
 * {@link Transition} is one earlier test: a call, and the state in which it was made.
 *
 * <p>Each batch of tests is of one of two kinds:
 *
 * <ul>
 *   <li>A <em>directed</em> batch takes earlier tests that have found something new. It repeats the call of each in a
 *       state in which many values are changed.
 *   <li>An <em>undirected</em> batch makes many arbitrary calls in one of the {@link #coveringStarts}.
 * </ul>
 */
final class DistantStates extends TransitionSource {
    /** How many values {@link #drawTargetState} draws to change a start state. */
    private static final int VALUES_CHANGED = 12;

    /** Start states that cover every valid pair of values, unless the user has named others. Used in rotation. */
    private final List<StartState> coveringStarts;

    /** Whether this generator stops once a call has run code that the patch changes. */
    private final boolean endsAtPatch;

    /** Supplies the earlier tests for directed batches. */
    private final CorpusQueue queue;

    /** How often each value has been tried, for each path through the patch's code. The key is a hash of the path. */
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
     * Returns a generator that stops once a call without an injected failure has run code that the patch changes. Other
     * generators need such a call to start from, and none may be known when the search begins.
     */
    static DistantStates untilPatchRuns(TransitionPlanner planner, List<StartState> coveringStarts) {
        return new DistantStates(planner, coveringStarts, /* endsAtPatch= */ true);
    }

    @Override
    List<TransitionPlan> plans() {
        if (endsAtPatch && corpus.hasRunPatchWithoutInjection()) {
            return List.of();
        }
        // The corpus holds the search's results so far. A directed batch needs a patch, and an earlier test to repeat.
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

    /** Chooses an undirected batch one time in 2 while some changed function has not run, and later one time in 10. */
    private boolean drawsUndirectedBatch() {
        boolean someChangedFunctionHasNotRun = corpus.maxUsefulDistance() == Distance.ELSEWHERE;
        return dice.oneIn(someChangedFunctionHasNotRun ? 2 : 10);
    }

    /** Plans an undirected batch: a test of the state without any call, and the calls ("moves") tried least so far. */
    private TransitionPlan anyCallsIn(State state) {
        List<Move> moves = new ArrayList<>(List.of(Move.NO_CALL));
        moves.addAll(planner.leastTriedMoves(state, /* wanted= */ _ -> true, MANY_CALLS));
        return planner.plan(state, moves, TransitionChecks.READ_BACK_IF_PATCH_RAN);
    }

    /**
     * Draws the start state from which a repeated test takes its new values. One time in three, that is the next of the
     * {@link #coveringStarts}. These rarely have a value that conflicts with many other values. So the other times, it
     * is the test's own start state, changed to the values that have been tried least.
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
