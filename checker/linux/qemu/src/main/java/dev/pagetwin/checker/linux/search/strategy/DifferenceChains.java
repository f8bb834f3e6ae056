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
 * Finds out whether a difference between the patched kernel and the base, the kernel without the patch, does harm.
 * {@link DifferingStates} queues the states in which the two differ. This source has two kinds of job:
 *
 * <ul>
 *   <li>A <em>turn</em> takes the most promising of those states. It tries many calls there, each followed by a
 *       swap-out and a read-back. If the pages still differ after a call, that state is queued too, so a <em>chain</em>
 *       of calls grows.
 *   <li>A <em>variation</em> repeats the call that caused a difference in other start states. A wrong bit may be
 *       harmless in a memfd, and lose data on a disk.
 * </ul>
 */
final class DifferenceChains extends TransitionSource {
    /** Calls whose effect depends on the state of a page, and that {@link AvailableMoves#stateChanging} lacks. */
    private static final Set<CallType> PAGE_USING_CALLS = Set.of(CallType.READ, CallType.STG, CallType.SWAPOFF);

    /** The moves in one turn. The first turn of a new difference has no limit. */
    private static final int CALLS_PER_TURN = 12;

    /** Balances the two kinds of job: after this many moves in turns, a variation may try one start state. */
    private static final int CALLS_PER_VARIATION = 4;

    private final DifferingStates differingStates;
    private final TryCounts<Move> triedMoves = new TryCounts<>();
    /** How often each <em>cause</em>, a state whose last call first made the kernels differ, has been varied. */
    private final TryCounts<DifferingState> variedCauses = new TryCounts<>();
    /** For each difference, how often its variations have tried each value of a start state. */
    private final Map<List<String>, TryCounts<Dimension.Value>> triedValues = new HashMap<>();

    /** For each differing state, the moves of its earlier turns. */
    private final Map<State, Set<Move>> plannedMoves = new HashMap<>();

    /** The moves of turns that have not yet been balanced by variations; see {@link #CALLS_PER_VARIATION}. */
    private int callsSinceVariations;

    DifferenceChains(TransitionPlanner planner) {
        super(planner);
        this.differingStates = planner.corpus().differingStates();
    }

    @Override
    List<TransitionPlan> plans() {
        if (callsSinceVariations >= CALLS_PER_VARIATION * STATES_PER_JOB) {
            callsSinceVariations -= CALLS_PER_VARIATION * STATES_PER_JOB;
            List<TransitionPlan> variations = planVariations();
            if (!variations.isEmpty()) {
                return variations;
            }
        }
        DifferingStates.Turn turn = differingStates.nextTurn(this::chooseMoves);
        if (turn == null) {
            return List.of();
        }
        callsSinceVariations += turn.moves().size();
        return List.of(new TransitionPlan(turn.state(), turn.moves(), TransitionChecks.READ_BACK_AND_COMPARE_PAGES));
    }

    /**
     * Takes the cause that has been varied least, and plans its last move in other start states. The first start state
     * has more default values. Each further start state has one changed value, such as another backing.
     */
    private List<TransitionPlan> planVariations() {
        List<TransitionPlan> plans = new ArrayList<>();
        for (DifferingState cause : variedCauses.takeLeastTried(differingStates.causes(), 1)) {
            State state = cause.state();
            List<Dimension.Value> otherValues = dice.shuffled(Dimension.VALUES);
            otherValues.removeAll(state.start().values());
            TryCounts<Dimension.Value> tries =
                    triedValues.computeIfAbsent(cause.differing(), absent -> new TryCounts<>());
            List<List<Dimension.Value>> changes = new ArrayList<>(List.of(drawDefaultValues()));
            tries.takeLeastTried(otherValues, STATES_PER_JOB - 1).forEach(value -> changes.add(List.of(value)));
            List<Move> earlier =
                    state.moveCount() == 0 ? List.of() : state.beforeLastMove().moves();
            for (List<Dimension.Value> values : changes) {
                StartState start = corpus.validStartStates().nearestWith(state.start(), values);
                if (start != null) {
                    plans.add(new TransitionPlan(
                            new State(start, earlier),
                            List.of(state.lastMove()),
                            TransitionChecks.READ_BACK_AND_COMPARE_PAGES));
                }
            }
        }
        return plans;
    }

    /** The default values of a random half of the dimensions. */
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
     * Chooses moves that are not yet {@code planned}. The first turn of a new difference gets all moves that change
     * pages. Any other turn draws from the first of these lists that has a move left: the moves that have changed this
     * difference before, the moves that change pages, and all moves.
     */
    private List<Move> chooseUnplannedMoves(DifferingState candidate, Set<Move> planned) {
        AvailableMoves available = planner.availableMoves(candidate.state());
        List<Move> changing = movesChangingPages(available, candidate.state());
        if (planned.isEmpty() && candidate.isNewDifference()) {
            return changing;
        }
        List<Move> dependingOnDifference = dice.shuffled(available.all());
        dependingOnDifference.retainAll(differingStates.movesThatChanged(candidate.differing()));
        for (List<Move> moves : List.of(dependingOnDifference, changing, planner.shuffleAndThinOut(available.all()))) {
            List<Move> untried =
                    moves.stream().filter(move -> !planned.contains(move)).toList();
            if (!untried.isEmpty()) {
                return triedMoves.takeLeastTried(untried, CALLS_PER_TURN);
            }
        }
        return List.of();
    }

    /** Returns the moves that change or use the state of pages. The last move of {@code state} is included too. */
    private static List<Move> movesChangingPages(AvailableMoves available, State state) {
        List<Move> moves = new ArrayList<>(available.stateChanging());
        record CallByProcess(CallType type, int mm) {}

        // Each process gets the first move of each type, which is the call with default arguments.
        Set<CallByProcess> added = new HashSet<>();
        for (Move move : available.all()) {
            boolean isFirstUse = PAGE_USING_CALLS.contains(move.type())
                    && added.add(new CallByProcess(move.type(), move.call().mm()));
            if (isFirstUse || move.equals(state.lastMove())) {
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
     * Allows enough steps for all moves of a turn, since entering a state on both kernels costs as much as several
     * moves.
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
