package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.DifferingStates;
import dev.pagetwin.checker.linux.search.DifferingStates.DifferingState;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.TryCounts;
import dev.pagetwin.checker.linux.search.state.AvailableMoves;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.tester.TransitionChecks;
import dev.pagetwin.checker.linux.search.tester.TransitionJob;
import dev.pagetwin.checker.linux.search.tester.TransitionPlan;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A test generator that finds out whether a difference between the patched and the unpatched kernel does harm.
 *
 * <p>A <em>move</em> is a call on the folio under test. A <em>state</em> is a start state, such as "a swapped-out
 * shared folio", followed by some moves. A start state is a list of values, such as {@code backing=shared}. A
 * <em>difference</em> is the list of page properties, such as saved tags, that only one kernel has in a state.
 *
 * <p>{@link DifferingStates} queues the states in which the kernels differ. This class plans two kinds of test:
 *
 * <ul>
 *   <li>A <em>turn</em> takes the most promising of those states, and tries several moves there. After each move, the
 *       pages are swapped out and read back. If the kernels still differ after a move, the new state is queued too, so
 *       a chain of moves grows.
 *   <li>A <em>variation</em> repeats the moves that caused a difference, from another start state. A wrong bit may be
 *       harmless in a memfd, but lose data on a disk.
 * </ul>
 */
final class DifferenceChains extends TransitionSource {
    /**
     * Calls whose effect depends on the state of a page. A turn tries them besides the moves that change that state.
     */
    private static final Set<CallType> PAGE_USING_CALLS = Set.of(CallType.READ, CallType.STG, CallType.SWAPOFF);

    /** The most moves in one turn. The first turn of a new difference has no limit. */
    private static final int MOVES_PER_TURN = 12;

    /** Balances the two kinds of test: for every so many moves in turns, one variation is tried. */
    private static final int MOVES_PER_VARIATION = 4;

    private final DifferingStates differingStates;
    private final TryCounts<Move> triedMoves = new TryCounts<>();

    /**
     * How often each <em>cause</em> has been varied. A cause is a state whose last move first made the kernels differ.
     */
    private final TryCounts<DifferingState> variedCauses = new TryCounts<>();

    /** For each difference, how often its variations have tried each value of a start state. */
    private final Map<List<String>, TryCounts<Dimension.Value>> triedValues = new HashMap<>();

    /** For each differing state, the moves of its earlier turns. */
    private final Map<State, Set<Move>> plannedMoves = new HashMap<>();

    /** The moves in turns for which no variation has been tried yet; see {@link #MOVES_PER_VARIATION}. */
    private int movesSinceVariations;

    DifferenceChains(TransitionPlanner planner) {
        super(planner);
        this.differingStates = planner.corpus().differingStates();
    }

    @Override
    List<TransitionPlan> plans() {
        // Variations are planned in batches of STATES_PER_JOB.
        int movesPerBatch = MOVES_PER_VARIATION * STATES_PER_JOB;
        if (movesSinceVariations >= movesPerBatch) {
            movesSinceVariations -= movesPerBatch;
            List<TransitionPlan> variations = planVariations();
            if (!variations.isEmpty()) {
                return variations;
            }
        }
        DifferingStates.Turn turn = differingStates.nextTurn(this::chooseMoves);
        if (turn == null) {
            return List.of();
        }
        movesSinceVariations += turn.moves().size();
        return List.of(new TransitionPlan(turn.state(), turn.moves(), TransitionChecks.READ_BACK_AND_COMPARE_PAGES));
    }

    /**
     * Plans a batch of variations for the cause that has been varied least. The first variation resets about half of
     * the start state's values to their defaults. Each further variation changes one value, such as the backing.
     */
    private List<TransitionPlan> planVariations() {
        List<TransitionPlan> plans = new ArrayList<>();
        // The loop runs once, or not at all if there is no cause yet.
        for (DifferingState cause : variedCauses.takeLeastTried(differingStates.causes(), /* count= */ 1)) {
            State state = cause.state();
            List<Dimension.Value> otherValues = dice.shuffled(Dimension.VALUES);
            otherValues.removeAll(state.start().values());
            TryCounts<Dimension.Value> tries =
                    triedValues.computeIfAbsent(cause.differing(), absent -> new TryCounts<>());
            // Each element lists the values that one variation changes.
            List<List<Dimension.Value>> changes = new ArrayList<>(List.of(drawDefaultValues()));
            tries.takeLeastTried(otherValues, STATES_PER_JOB - 1).forEach(value -> changes.add(List.of(value)));
            List<Move> earlierMoves =
                    state.moveCount() == 0 ? List.of() : state.beforeLastMove().moves();
            for (List<Dimension.Value> values : changes) {
                StartState start = corpus.validStartStates().nearestWith(state.start(), values);
                if (start != null) {
                    plans.add(new TransitionPlan(
                            new State(start, earlierMoves),
                            List.of(state.lastMove()),
                            TransitionChecks.READ_BACK_AND_COMPARE_PAGES));
                }
            }
        }
        return plans;
    }

    /** Returns a random half of the default start state's values. */
    private List<Dimension.Value> drawDefaultValues() {
        return StartState.DEFAULT.values().stream()
                .filter(value -> dice.oneIn(2))
                .toList();
    }

    /** Chooses the moves of a state's next turn, and remembers them. */
    private List<Move> chooseMoves(DifferingState candidate) {
        Set<Move> planned = plannedMoves.computeIfAbsent(candidate.state(), absent -> new HashSet<>());
        List<Move> moves = chooseUnplannedMoves(candidate, planned);
        planned.addAll(moves);
        return moves;
    }

    /**
     * Chooses moves that are not yet {@code planned}. The first turn of a new difference gets all moves that change or
     * use pages. Any other turn draws from the first of these lists that has a move left:
     *
     * <ol>
     *   <li>the moves that have turned this difference into another one before, and so evidently depend on it;
     *   <li>the moves that change or use pages;
     *   <li>all moves, except for most of the slow ones.
     * </ol>
     */
    private List<Move> chooseUnplannedMoves(DifferingState candidate, Set<Move> planned) {
        AvailableMoves available = planner.availableMoves(candidate.state());
        List<Move> pageMoves = movesChangingOrUsingPages(available, candidate.state());
        if (planned.isEmpty() && candidate.isNewDifference()) {
            return pageMoves;
        }
        List<Move> dependingOnDifference = dice.shuffled(available.all());
        dependingOnDifference.retainAll(differingStates.movesThatChanged(candidate.differing()));
        List<Move> anyMoves = planner.shuffleAndThinOut(available.all());
        for (List<Move> moves : List.of(dependingOnDifference, pageMoves, anyMoves)) {
            List<Move> untried =
                    moves.stream().filter(move -> !planned.contains(move)).toList();
            if (!untried.isEmpty()) {
                return triedMoves.takeLeastTried(untried, MOVES_PER_TURN);
            }
        }
        return List.of();
    }

    /** Returns the moves that change or use the state of pages. The last move of {@code state} is included too. */
    private static List<Move> movesChangingOrUsingPages(AvailableMoves available, State state) {
        List<Move> moves = new ArrayList<>(available.stateChanging());
        record CallByProcess(CallType type, int mm) {}

        // For each process, add only the first move of each type. That is the call with default arguments.
        Set<CallByProcess> seen = new HashSet<>();
        for (Move move : available.all()) {
            boolean isFirstOfType =
                    seen.add(new CallByProcess(move.type(), move.call().mm()));
            boolean usesPages = PAGE_USING_CALLS.contains(move.type());
            if ((usesPages && isFirstOfType) || move.equals(state.lastMove())) {
                moves.add(move);
            }
        }
        return moves.stream().distinct().toList();
    }

    @Override
    public void learn(Job job, JobResult result) {
        super.learn(job, result);
        if (job instanceof TransitionJob finished) {
            finished.plans().forEach(plan -> differingStates.endTurn(plan.state()));
        }
    }

    /**
     * Gives a job enough budget to make all moves of a turn. Stopping early would be wasteful, since building the state
     * on both kernels costs as much as several moves. A step is the cost of an average call.
     */
    @Override
    long stepsPerJob() {
        return 15 * SearchBudget.STEPS_PER_JOB;
    }

    @Override
    public Map<String, Long> testsLeftOut() {
        return Map.of("states that differ from the base, and were not followed", differingStates.unfollowedCount());
    }
}
