package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.DifferingStates;
import dev.pagetwin.checker.linux.search.DifferingStates.DifferingState;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.TryCounts;
import dev.pagetwin.checker.linux.search.state.AvailableMoves;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.Dimension.Value;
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
 * Finds out whether a difference from the base does harm. The most promising of the {@link DifferingStates} gets a
 * <em>turn</em>, in which several moves are tried from it. If the kernels still differ, the new state may be queued
 * too, so a chain grows. Now and then a job tests {@link DifferenceVariations} instead.
 */
final class DifferenceChains extends TransitionSource {
    /** Calls whose effect depends on the state of a page. */
    private static final Set<CallType> PAGE_USING_CALLS = Set.of(CallType.READ, CallType.STG, CallType.SWAPOFF);

    /** The first turn of a new difference has no limit. */
    private static final int MOVES_PER_TURN = 12;

    /** One variation for every four moves. */
    private static final int MOVES_PER_VARIATION_JOB = 4 * STATES_PER_JOB;

    /** Enough for a whole turn, since building the state on both kernels costs as much as several moves. */
    private static final long STEPS_FOR_WHOLE_TURN = 15 * SearchBudget.STEPS_PER_JOB;

    private final DifferingStates differingStates;
    private final DifferenceVariations variations;
    private final TryCounts<Move> triedMoves = new TryCounts<>();

    private final Map<State, Set<Move>> plannedMoves = new HashMap<>();

    /** Each move of a turn earns one credit. */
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

    private List<Move> chooseMoves(DifferingState candidate) {
        Set<Move> planned = plannedMoves.computeIfAbsent(candidate.state(), _ -> new HashSet<>());
        List<Move> moves = chooseUnplannedMoves(candidate, planned);
        planned.addAll(moves);
        return moves;
    }

    /** Prefers the moves that have turned this difference into another one before, and so evidently depend on it. */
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

    private static List<Move> movesChangingOrUsingPages(AvailableMoves available, State state) {
        List<Move> moves = new ArrayList<>(available.stateChanging());
        // Once per process is enough. The first variant of a call has the default arguments.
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

    /**
     * Plans tests that repeat the moves that caused a difference from the base, on other kinds of memory. A wrong bit
     * may be harmless in a memfd, but lose data on a disk.
     */
    private static final class DifferenceVariations {
        private final Corpus corpus;
        private final Dice dice;

        private final TryCounts<DifferingState> variedStates = new TryCounts<>();

        /** The key is the page properties that differ, such as saved tags. */
        private final Map<List<String>, TryCounts<Value>> triedValuesByDifference = new HashMap<>();

        DifferenceVariations(Corpus corpus, Dice dice) {
            this.corpus = corpus;
            this.dice = dice;
        }

        List<TransitionPlan> plan(int count) {
            // The states in which the kernels agreed until the last move.
            List<DifferingState> causes = corpus.differingStates().causes();
            if (causes.isEmpty()) {
                return List.of();
            }
            DifferingState cause = variedStates.takeLeastTried(causes, 1).get(0);
            State state = cause.state();
            List<Move> earlierMoves =
                    state.moveCount() == 0 ? List.of() : state.beforeLastMove().moves();
            List<TransitionPlan> plans = new ArrayList<>();
            for (List<Value> newValues : drawChanges(cause, count)) {
                StartState start = corpus.validStartStates().nearestWith(state.start(), newValues);
                if (start != null) {
                    plans.add(new TransitionPlan(
                            new State(start, earlierMoves),
                            List.of(state.lastMove()),
                            TransitionChecks.READ_BACK_AND_COMPARE_PAGES));
                }
            }
            return plans;
        }

        private List<List<Value>> drawChanges(DifferingState cause, int count) {
            List<Value> otherValues = dice.shuffled(Dimension.VALUES);
            otherValues.removeAll(cause.state().start().values());
            TryCounts<Value> tries =
                    triedValuesByDifference.computeIfAbsent(cause.differingProperties(), _ -> new TryCounts<>());
            List<List<Value>> changes = new ArrayList<>();
            changes.add(drawDefaultValues());
            for (Value value : tries.takeLeastTried(otherValues, count - 1)) {
                changes.add(List.of(value));
            }
            return changes;
        }

        private List<Value> drawDefaultValues() {
            return StartState.DEFAULT.values().stream()
                    .filter(_ -> dice.oneIn(2))
                    .toList();
        }
    }
}
