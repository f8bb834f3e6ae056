package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.DifferingStates;
import dev.pagetwin.checker.linux.search.DifferingStates.DifferingState;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.TryCounts;
import dev.pagetwin.checker.linux.search.state.AvailableMoves;
import dev.pagetwin.checker.linux.search.state.Move;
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
 * <p>Suppose that after a fork, only the unpatched kernel has saved tags for a page. {@link DifferingStates} then
 * queues that state of memory. This class gives the most promising queued state a <em>turn</em>: it tries several
 * {@link Move}s there, which are calls on the folio under test. After each move, the pages are swapped out and read
 * back. If the kernels still differ after a move, the new state is queued too, so a chain of moves grows.
 *
 * <p>Between turns, {@link DifferenceVariations} repeats the fork on other kinds of memory.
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
    private final DifferenceVariations variations;
    private final TryCounts<Move> triedMoves = new TryCounts<>();

    /** For each differing state, the moves of its earlier turns. */
    private final Map<State, Set<Move>> plannedMoves = new HashMap<>();

    /** The moves in turns for which no variation has been tried yet; see {@link #MOVES_PER_VARIATION}. */
    private int movesSinceVariations;

    DifferenceChains(TransitionPlanner planner) {
        super(planner);
        this.differingStates = planner.corpus().differingStates();
        this.variations = new DifferenceVariations(planner.corpus(), planner.dice());
    }

    @Override
    List<TransitionPlan> plans() {
        // Variations are planned in batches of STATES_PER_JOB.
        int movesPerBatch = MOVES_PER_VARIATION * STATES_PER_JOB;
        if (movesSinceVariations >= movesPerBatch) {
            movesSinceVariations -= movesPerBatch;
            List<TransitionPlan> batch = variations.plan(STATES_PER_JOB);
            if (!batch.isEmpty()) {
                return batch;
            }
        }
        DifferingStates.Turn turn = differingStates.nextTurn(this::chooseMoves);
        if (turn == null) {
            return List.of();
        }
        movesSinceVariations += turn.moves().size();
        return List.of(new TransitionPlan(turn.state(), turn.moves(), TransitionChecks.READ_BACK_AND_COMPARE_PAGES));
    }

    /** Chooses the moves of a state's next turn, and remembers them. */
    private List<Move> chooseMoves(DifferingState candidate) {
        Set<Move> planned = plannedMoves.computeIfAbsent(candidate.state(), absent -> new HashSet<>());
        List<Move> moves = chooseUnplannedMoves(candidate, planned);
        planned.addAll(moves);
        return moves;
    }

    /**
     * Chooses moves that are not yet {@code planned}. If no earlier state had the same difference, the first turn gets
     * all moves that change or use pages. Any other turn draws from the first of these lists that has a move left:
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
        dependingOnDifference.retainAll(differingStates.movesThatChanged(candidate.differingProperties()));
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
        // Of the calls that use pages, add only the first form for each process. That form has default arguments.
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

    private record CallByProcess(CallType type, int mm) {}

    /** Ends the turns of a finished job, which puts their states back into the queue. */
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
        return Map.of("states that differ from the base, and were not followed", differingStates.countStatesWithoutFurtherCall());
    }
}
