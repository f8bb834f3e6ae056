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
 * queues that state of memory. This class follows it up in two ways:
 *
 * <ul>
 *   <li>Mostly it makes further calls. The most promising queued state gets a <em>turn</em>, in which several
 *       {@link Move}s (calls on the folio under test) are tried, each from that state. After each, the pages are
 *       swapped out and read back. If the kernels still differ, the new state may be queued too, so a chain of moves
 *       grows.
 *   <li>Now and then it tests <em>variations</em>: the calls that caused a difference, here the fork, on other kinds of
 *       memory. {@link DifferenceVariations} plans them.
 * </ul>
 *
 * <p>The fields {@code planner} and {@code dice} (the random generator) are inherited.
 */
final class DifferenceChains extends TransitionSource {
    /**
     * Calls whose effect depends on the state of a page. A turn tries them besides the moves that change that state.
     */
    private static final Set<CallType> PAGE_USING_CALLS = Set.of(CallType.READ, CallType.STG, CallType.SWAPOFF);

    /** The most moves in one turn. The first turn of a new difference has no limit. */
    private static final int MOVES_PER_TURN = 12;

    /** After this many moves in turns, one job tests variations. That makes one variation for every four moves. */
    private static final int MOVES_PER_VARIATION_JOB = 4 * STATES_PER_JOB;

    /**
     * The budget of a job, enough to make all moves of a turn. Stopping early would be wasteful, since building the
     * state on both kernels costs as much as several moves. A step is the cost of an average call.
     */
    private static final long STEPS_FOR_WHOLE_TURN = 15 * SearchBudget.STEPS_PER_JOB;

    private final DifferingStates differingStates;
    private final DifferenceVariations variations;
    private final TryCounts<Move> triedMoves = new TryCounts<>();

    /** For each differing state, the moves of its earlier turns. */
    private final Map<State, Set<Move>> plannedMoves = new HashMap<>();

    /** Each move of a turn earns one credit. A job of variations costs {@link #MOVES_PER_VARIATION_JOB} credits. */
    private int variationCredit;

    DifferenceChains(TransitionPlanner planner) {
        super(planner);
        this.differingStates = planner.corpus().differingStates();
        this.variations = new DifferenceVariations(planner.corpus(), planner.dice());
    }

    @Override
    List<TransitionPlan> plans() {
        List<TransitionPlan> variationPlans = planVariationsIfDue();
        return variationPlans.isEmpty() ? planNextTurn() : variationPlans;
    }

    private List<TransitionPlan> planVariationsIfDue() {
        if (variationCredit < MOVES_PER_VARIATION_JOB) {
            return List.of();
        }
        variationCredit -= MOVES_PER_VARIATION_JOB;
        return variations.plan(STATES_PER_JOB);
    }

    private List<TransitionPlan> planNextTurn() {
        DifferingStates.Turn turn = differingStates.nextTurn(this::chooseMoves);
        if (turn == null) {
            return List.of();
        }
        variationCredit += turn.moves().size();
        return List.of(new TransitionPlan(turn.state(), turn.moves(), TransitionChecks.READ_BACK_AND_COMPARE_PAGES));
    }

    /** Chooses the moves of a state's next turn, and remembers them. */
    private List<Move> chooseMoves(DifferingState candidate) {
        Set<Move> planned = plannedMoves.computeIfAbsent(candidate.state(), _ -> new HashSet<>());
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
        // A call such as read is available with various arguments. Once per process is enough, so take only the first,
        // which has the default arguments.
        Set<CallByProcess> taken = new HashSet<>();
        for (Move move : available.all()) {
            CallByProcess call = new CallByProcess(move.type(), move.call().mm());
            if (PAGE_USING_CALLS.contains(move.type()) && !taken.contains(call)) {
                taken.add(call);
                moves.add(move);
            } else if (move.equals(state.lastMove())) {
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

    @Override
    long stepsPerJob() {
        return STEPS_FOR_WHOLE_TURN;
    }

    @Override
    public Map<String, Long> testsLeftOut() {
        return Map.of(
                "states that differ from the base, and were not followed",
                differingStates.countStatesWithoutFurtherCall());
    }
}
