package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Corpus.Distance;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.state.AvailableMoves;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.tester.TransitionChecks;
import dev.pagetwin.checker.linux.search.tester.TransitionPlan;
import dev.pagetwin.checker.litmus.syscall.Arg;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Chooses which calls to test in a given state of memory. The aim is to try each call in many kinds of state, while the
 * call still runs the code that the patch changes.
 *
 * <p>For example, the state may be a swapped-out shared folio, and the call "mprotect the whole folio". Such a call,
 * whose pages are relative to the folio under test, is a {@link Move}. Once it has been tested in a state, it is
 * recorded as a {@link Transition}.
 *
 * <p>Several {@link TransitionSource}s share one planner, so that they do not repeat each other.
 */
final class TransitionPlanner {
    /**
     * A call that is marked as slow costs about as much as this many other calls. To make up for that, only one in this
     * many slow calls is kept.
     */
    private static final int SLOW_CALL_COST = 16;

    /** The results of the search so far. */
    private final Corpus corpus;

    private final Dice dice;

    /** Remembers in which kinds of state {@link #leastTriedMoves} has chosen each move. */
    private final MoveNovelty novelty = new MoveNovelty();

    /** A hash of each state that was passed to {@link #markPlanned}. */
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

    /** Returns the moves that are possible in a state. */
    AvailableMoves availableMoves(State state) {
        return AvailableMoves.of(corpus.kernels().features(), state);
    }

    /** Records that a job will test a state, and returns whether it is the first job to do so. */
    boolean markPlanned(State state) {
        return plannedStateHashes.add(state.toString().hashCode());
    }

    void addSpentSteps(long steps) {
        spentSteps += steps;
    }

    /** Returns the work of all finished jobs of the sources, in steps. A step is the cost of an average call. */
    long spentSteps() {
        return spentSteps;
    }

    /** Returns a plan to test these moves in a state. Moves that were already tested in that state are left out. */
    TransitionPlan plan(State state, List<Move> moves, TransitionChecks wanted) {
        List<Move> newMoves = moves.stream()
                .distinct()
                .filter(move -> !corpus.hasTested(state, move))
                .toList();
        return new TransitionPlan(state, newMoves, adjustChecks(wanted));
    }

    /** Returns the checks to make after each call. These are the wanted ones, except in three cases. */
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

    /** Whether the search has yet to enter some changed function, and no ordinary call has run changed code. */
    private boolean isPatchUnreached() {
        // Calls that run ELSEWHERE than in the patch count as useful until each changed function has been entered.
        boolean someChangedFunctionHasNotRun = corpus.maxUsefulDistance() == Distance.ELSEWHERE;
        return someChangedFunctionHasNotRun && !hasOrdinaryCallRunPatch();
    }

    /** Whether a call has run changed code by itself, and not because a failure was injected into it. */
    private boolean hasOrdinaryCallRunPatch() {
        return corpus.hasRunPatchWithoutInjection();
    }

    private boolean hasAllChangedCodeRun() {
        // Only then are calls that run no changed code of no further use.
        return corpus.maxUsefulDistance() == Distance.AT_PATCH;
    }

    /**
     * Plans a transition's move in another state. Sometimes the same move by another process is tested too. A few
     * further moves that may reach the patch are added.
     */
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

    /**
     * Chooses up to {@code count} moves that have run changed code in other states, or have entered a changed function.
     */
    List<Move> movesReachingPatch(State state, int count) {
        Distance maxDistance = acceptsNearMisses() ? Distance.IN_CHANGED_FUNCTION : Distance.AT_PATCH;
        return leastTriedMoves(state, move -> corpus.nearestDistanceOf(move).isWithin(maxDistance), count);
    }

    /** Draws whether to accept moves that have entered a changed function, but have never run its changed code. */
    private boolean acceptsNearMisses() {
        if (hasAllChangedCodeRun()) {
            return false;
        }
        return !hasOrdinaryCallRunPatch() || dice.oneIn(4);
    }

    /**
     * Chooses up to {@code count} of the wanted moves that are possible in a state. It prefers the moves that have been
     * tried least in similar states, and counts a try for each chosen move.
     */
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

    /** Returns the moves in a random order, without most of the slow ones. */
    List<Move> shuffleAndThinOut(List<Move> moves) {
        List<Move> offered = dice.shuffled(moves);
        offered.removeIf(move -> move.has(CallRow.Flag.SLOW) && !dice.oneIn(SLOW_CALL_COST));
        return offered;
    }

    /** Returns up to {@code count} random moves, of which few are slow. */
    List<Move> shuffleAndThinOut(List<Move> moves, int count) {
        return shuffleAndThinOut(moves).stream().limit(count).toList();
    }
}
