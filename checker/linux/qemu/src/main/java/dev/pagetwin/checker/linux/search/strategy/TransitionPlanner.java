package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Corpus.Distance;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.state.AvailableMoves;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.tester.TransitionChecks;
import dev.pagetwin.checker.linux.search.tester.TransitionPlan;
import dev.pagetwin.checker.litmus.syscall.Arg;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Chooses the moves to test in a state, so that each is tried in many kinds of state and still runs changed code. The
 * {@link TransitionSource}s share one planner, so that they do not repeat each other.
 */
final class TransitionPlanner {
    /** A slow call costs about this many others, so only one in this many is kept. */
    private static final int SLOW_CALL_COST = 16;

    private final Corpus corpus;

    private final Dice dice;

    private final MoveNovelty novelty = new MoveNovelty();

    private final Set<Integer> plannedStateHashes = new HashSet<>();

    private long spentSteps;

    TransitionPlanner(Corpus corpus, Dice dice) {
        this.corpus = corpus;
        this.dice = dice;
    }

    Corpus corpus() {
        return corpus;
    }

    Dice dice() {
        return dice;
    }

    AvailableMoves availableMoves(State state) {
        return AvailableMoves.of(corpus.kernels().features(), state);
    }

    /** Returns whether this is the first job to test the state. */
    boolean markPlanned(State state) {
        return plannedStateHashes.add(state.toString().hashCode());
    }

    void addSpentSteps(long steps) {
        spentSteps += steps;
    }

    long spentSteps() {
        return spentSteps;
    }

    TransitionPlan plan(State state, List<Move> moves, TransitionChecks wanted) {
        List<Move> newMoves = moves.stream()
                .distinct()
                .filter(move -> !corpus.hasTested(state, move))
                .toList();
        return new TransitionPlan(state, newMoves, adjustChecks(wanted));
    }

    private TransitionChecks adjustChecks(TransitionChecks wanted) {
        if (corpus.buildsIndex()) {
            // The search only records which calls reach which functions, so the cheapest checks will do.
            return TransitionChecks.READ_BACK_IF_PATCH_RAN;
        }
        if (!corpus.kernels().hasChangedCode()) {
            // There is no changed code to single out some calls, so check the pages after every call.
            return TransitionChecks.READ_BACK;
        }
        if (isPatchUnreached() && dice.oneIn(4)) {
            // The patch may still have changed data that all calls work on. So sometimes check after every call.
            return TransitionChecks.READ_BACK;
        }
        return wanted;
    }

    private boolean isPatchUnreached() {
        // Calls that run ELSEWHERE than in the patch count as useful until each changed function has been entered.
        boolean someChangedFunctionHasNotRun = corpus.maxUsefulDistance() == Distance.ELSEWHERE;
        return someChangedFunctionHasNotRun && !hasOrdinaryCallRunPatch();
    }

    private boolean hasOrdinaryCallRunPatch() {
        return corpus.hasRunPatchWithoutInjection();
    }

    private boolean hasAllChangedCodeRun() {
        // Only then are calls that run no changed code of no further use.
        return corpus.maxUsefulDistance() == Distance.AT_PATCH;
    }

    TransitionPlan repeatIn(State state, Transition transition) {
        List<Move> moves = new ArrayList<>();
        int otherProcess = transition.call().mm() == 0 ? 1 : 0;
        Move byOtherProcess = transition.move().with(Arg.MM, otherProcess);
        if (dice.oneIn(3) && availableMoves(state).all().contains(byOtherProcess)) {
            moves.add(byOtherProcess);
        }
        moves.add(transition.move());
        moves.addAll(movesReachingPatch(state, TransitionSource.FEW_CALLS));
        return plan(state, moves, TransitionChecks.READ_BACK_IF_PATCH_RAN);
    }

    List<Move> movesReachingPatch(State state, int count) {
        Distance maxDistance = acceptsNearMisses() ? Distance.IN_CHANGED_FUNCTION : Distance.AT_PATCH;
        return leastTriedMoves(state, move -> corpus.nearestDistanceOf(move).isWithin(maxDistance), count);
    }

    /** A near miss has entered a changed function, but has never run its changed code. */
    private boolean acceptsNearMisses() {
        if (hasAllChangedCodeRun()) {
            return false;
        }
        return !hasOrdinaryCallRunPatch() || dice.oneIn(4);
    }

    /** Counts a try for each chosen move. */
    List<Move> leastTriedMoves(State state, Predicate<Move> wanted, int count) {
        record Rated(Move move, double novelty) {}
        List<Move> candidates = shuffleAndThinOut(
                availableMoves(state).all().stream().filter(wanted).toList());
        List<Move> chosen = candidates.stream()
                .map(move -> new Rated(move, novelty.rate(move, state.start())))
                .sorted(Comparator.comparingDouble(Rated::novelty).reversed())
                .map(Rated::move)
                .filter(move -> !corpus.hasTested(state, move))
                .limit(count)
                .toList();
        chosen.forEach(move -> novelty.countTry(move, state.start()));
        return chosen;
    }

    List<Move> shuffleAndThinOut(List<Move> moves) {
        List<Move> offered = dice.shuffled(moves);
        offered.removeIf(move -> move.has(CallRow.Flag.SLOW) && !dice.oneIn(SLOW_CALL_COST));
        return offered;
    }

    List<Move> shuffleAndThinOut(List<Move> moves, int count) {
        return shuffleAndThinOut(moves).stream().limit(count).toList();
    }

    /** Rates a {@link Move} by how often it has been tried with each value of a {@link StartState}. */
    private static final class MoveNovelty {
        private final Map<Move, int[]> triesWithValue = new HashMap<>();

        /** Higher is newer. */
        double rate(Move move, StartState start) {
            int[] tries = triesOf(move);
            double novelty = 0;
            for (Dimension.Value value : start.values()) {
                novelty += 1.0 / (1 + tries[value.id()]);
            }
            return novelty;
        }

        void countTry(Move move, StartState start) {
            int[] tries = triesOf(move);
            for (Dimension.Value value : start.values()) {
                tries[value.id()]++;
            }
        }

        private int[] triesOf(Move move) {
            return triesWithValue.computeIfAbsent(move, _ -> new int[Dimension.VALUES.size()]);
        }
    }
}
