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
 * <p>A {@link Move} is a call whose pages are given relative to the folio under test. A {@link Transition} is a move
 * that was tested in one state. A {@link TransitionPlan} lists the moves to test in one state, and the checks to make
 * after each.
 *
 * <p>All {@link TransitionSource}s share one planner, so that they do not repeat each other.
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
    /** See {@link #spent()}. */
    private long spent;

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

    void addSpent(long steps) {
        spent += steps;
    }

    /** Returns the work of all finished jobs of the sources, in steps. A step is the cost of an average call. */
    long spent() {
        return spent;
    }

    /** Returns a plan to test these moves in a state. Moves that were already tested in that state are left out. */
    TransitionPlan plan(State state, List<Move> moves, TransitionChecks wanted) {
        List<Move> newMoves = moves.stream()
                .distinct()
                .filter(move -> !corpus.hasTested(state, move))
                .toList();
        return new TransitionPlan(state, newMoves, adjustChecks(wanted));
    }

    /**
     * Returns the checks to use in place of the wanted ones. A search that only builds an index (of which calls reach
     * which functions) needs just the cheapest checks. Without a patch, the pages are swapped out and read back after
     * each call.
     */
    private TransitionChecks adjustChecks(TransitionChecks wanted) {
        if (corpus.buildsIndex()) {
            return TransitionChecks.READ_BACK_IF_PATCH_RAN;
        }
        if (!corpus.kernels().hasChangedCode()) {
            return TransitionChecks.READ_BACK;
        }
        // If no call runs the changed code, the patch may still have changed data that all calls work on. So in that
        // case, one plan in four reads the pages back after every call.
        boolean someChangedFunctionHasNotRun = corpus.maxUsefulDistance() == Distance.ELSEWHERE;
        boolean patchIsUnreached = someChangedFunctionHasNotRun && !corpus.hasRunPatchWithoutInjection();
        return patchIsUnreached && dice.oneIn(4) ? TransitionChecks.READ_BACK : wanted;
    }

    /**
     * Plans a transition's move in another state. Sometimes a different process makes the same move first. A few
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
        Distance limit = drawMaxDistanceFromPatch();
        return leastTriedMoves(state, move -> corpus.nearestDistanceOf(move).isWithin(limit), count);
    }

    /**
     * Draws how close to the patch a move must have come. At first, it is enough to have entered a changed function.
     * Once some changed code has run, that is enough only one time in four. Once all of it has run, it never is.
     */
    private Distance drawMaxDistanceFromPatch() {
        boolean allChangedCodeRan = corpus.maxUsefulDistance() == Distance.AT_PATCH;
        boolean mustRunPatch = allChangedCodeRan || (corpus.hasRunPatchWithoutInjection() && !dice.oneIn(4));
        return mustRunPatch ? Distance.AT_PATCH : Distance.IN_CHANGED_FUNCTION;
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
