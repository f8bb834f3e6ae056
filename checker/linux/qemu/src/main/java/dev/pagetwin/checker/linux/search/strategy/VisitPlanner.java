package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Corpus.Distance;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.TryCounts;
import dev.pagetwin.checker.linux.search.Visit.Checks;
import dev.pagetwin.checker.linux.search.Visit.Plan;
import dev.pagetwin.checker.linux.search.state.Alphabet;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.syscall.Arg;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Chooses the calls and the states of memory that the search tests next. Several generators of tests, the {@link
 * VisitSource}s, share one planner. The planner remembers what all of them have tried, so that they do not repeat each
 * other. Its aim is to try each call in states of each kind, while the call still runs the patch.
 *
 * <p>A {@link Move} is a call whose pages are given relative to the folio under test. A {@link State} is a <em>start
 * state</em>, which is a prepared mapping, and the moves made after it. A start state has one <em>value</em> in each
 * <em>dimension</em>; for example, {@code folio=pmd} is a value of the dimension {@code folio}.
 *
 * <p>A {@link Transition} is a move that was made in one state, and its <em>path</em> is the part of the patch that it
 * ran. A {@link Plan} is a state with the moves to make in it, and running a plan is a <em>visit</em>. With {@code
 * Checks.DIRECTED}, a visit reads the pages back only after a call that ran the patch. With {@code Checks.READ_BACK},
 * it does so after every call. {@code dice.oneIn(n)} is true one time in n.
 */
final class VisitPlanner {
    /**
     * A call that is marked as slow costs about as much as this many other calls. So it is kept only one time in this
     * many.
     */
    private static final int SLOWDOWN = 16;

    private final Corpus corpus;
    private final Dice dice;

    /** For each move, how often it was planned with each value of a start state, by the value's id. */
    private final Map<Move, int[]> triesWithValue = new HashMap<>();

    /**
     * The combinations that {@link #variations} has tried of a type of call, a backing (such as anonymous memory or a
     * file) and a folio size.
     */
    private final Set<CallOnFolio> triedFolios = new HashSet<>();
    /** A hash of each state that was passed to {@link #markVisited}. */
    private final Set<Integer> visitedStateHashes = new HashSet<>();
    /** The steps of the search's budget that all finished visits have used. */
    private long spent;

    VisitPlanner(Corpus corpus, Dice dice) {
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
    Alphabet alphabet(State state) {
        return Alphabet.of(corpus.kernels().features(), state);
    }

    /** Records a visit of a state, and returns whether it is the first. */
    boolean markVisited(State state) {
        return visitedStateHashes.add(state.toString().hashCode());
    }

    void addSpent(long steps) {
        spent += steps;
    }

    /** The steps of all finished visits. */
    long spent() {
        return spent;
    }

    /** Plans the moves that have not yet been made in a state. */
    Plan plan(State state, List<Move> moves, Checks wanted) {
        List<Move> newMoves = moves.stream()
                .distinct()
                .filter(move -> !corpus.hasMade(state, move))
                .toList();
        return new Plan(state, newMoves, adjustChecks(wanted));
    }

    /**
     * Returns the checks to use in place of the wanted ones. A search that only builds an index of the kernel's
     * functions needs just the cheapest checks. Without a patch, the pages are read back after each call.
     */
    private Checks adjustChecks(Checks wanted) {
        if (corpus.indexing()) {
            return Checks.DIRECTED;
        }
        if (!corpus.kernels().hasChangedCode()) {
            return Checks.READ_BACK;
        }
        // The patch is unreached if some changed function has not run (FAR), and no call without an injected failure
        // has run changed code. The patch may still have changed data that all calls work on. So one plan in four then
        // reads the pages back after every call.
        boolean patchIsUnreached = corpus.maxUsefulDistance() == Distance.FAR && !corpus.plainCallRanPatch();
        return patchIsUnreached && dice.oneIn(4) ? Checks.READ_BACK : wanted;
    }

    /**
     * Plans a transition's move in another state. Sometimes a different process makes the same move first. A few
     * further moves that may reach the patch are added.
     */
    Plan repeatIn(State state, Transition transition) {
        List<Move> moves = new ArrayList<>();
        int otherProcess = transition.call().mm() == 0 ? 1 : 0;
        Move byOtherProcess = transition.move().with(Arg.MM, otherProcess);
        if (dice.oneIn(3) && alphabet(state).all().contains(byOtherProcess)) {
            moves.add(byOtherProcess);
        }
        moves.add(transition.move());
        moves.addAll(movesReachingPatch(state, VisitSource.FEW_CALLS));
        return plan(state, moves, Checks.DIRECTED);
    }

    /**
     * Plans a transition's move in states near its own:
     *
     * <ul>
     *   <li>a simpler state;
     *   <li>a state with a backing or folio size that this type of call has not had yet;
     *   <li>one state for each of the {@code count} values that {@code tries} has seen least.
     * </ul>
     */
    List<Plan> variations(Transition transition, TryCounts<Value> tries, int count) {
        StartState start = transition.from().start();
        List<Value> otherValues = dice.shuffled(Dimension.VALUES);
        otherValues.removeAll(start.values());
        List<Value> chosen = new ArrayList<>();
        // A search that only builds an index of the kernel's functions does not try further folios.
        Value newFolio = corpus.indexing() ? null : takeUntriedFolio(transition, otherValues);
        if (newFolio != null) {
            chosen.add(newFolio);
        }
        chosen.addAll(tries.takeLeastTried(otherValues, count));

        List<Plan> plans = new ArrayList<>();
        Move move = transition.move();
        // The simpler state may lack the fork that created the move's process. So the move is also planned for process
        // 0, which needs no fork.
        plans.add(plan(simplerState(transition), List.of(move.with(Arg.MM, 0), move), Checks.DIRECTED));
        for (Value value : chosen) {
            // vary() returns a valid state like "start" that has the given values, or null if there is none.
            StartState varied = corpus.validStartStates().vary(start, List.of(value));
            if (varied != null) {
                plans.add(repeatIn(new State(varied, transition.from().moves()), transition));
            }
        }
        return plans;
    }

    /**
     * Returns the first value that leads to a new combination of call type, backing and folio size, and records that
     * combination. Returns null if no value does.
     */
    private @Nullable Value takeUntriedFolio(Transition transition, List<Value> values) {
        for (Value value : values) {
            StartState varied = transition.from().start().with(List.of(value));
            if (triedFolios.add(CallOnFolio.of(transition, varied))) {
                return value;
            }
        }
        return null;
    }

    /**
     * Returns a transition's state with more default values, and without about a third of its earlier moves. Values and
     * moves that are not needed to reach the patch cost time, and may mask a bug.
     */
    private State simplerState(Transition transition) {
        State plainer = stateTowards(transition, StartState.DEFAULT);
        return new State(
                plainer.start(),
                plainer.moves().stream().filter(move -> !dice.oneIn(3)).toList());
    }

    /**
     * Returns a transition's state, with some values of its start state replaced by the values of {@code target}.
     *
     * <p>The transition's call should still take the same path in the new state. So each value is adopted at random,
     * with the chance that the corpus estimates for keeping the path. A value that would make the state invalid is not
     * adopted.
     */
    State stateTowards(Transition transition, StartState target) {
        StartState start = transition.from().start();
        List<Value> drawnValues = dice.shuffled(target.values());
        drawnValues.removeIf(value -> !happens(corpus.chanceToKeepPath(transition, value)));
        // requiredValues are the values that the new state must have. At first these are the state's own values, in the
        // dimensions for which no value of the target was drawn.
        List<Value> requiredValues = new ArrayList<>(start.values());
        requiredValues.removeIf(value -> drawnValues.contains(target.values().get(value.dimension())));
        // Adopt the drawn values one by one. Skip a value if no valid state has it together with the required values.
        for (Value value : drawnValues) {
            requiredValues.add(value);
            StartState varied = corpus.validStartStates().vary(start, requiredValues);
            if (varied == null) {
                requiredValues.remove(value);
            } else {
                start = varied;
            }
        }
        return new State(start, transition.from().moves());
    }

    /** Returns true with the given probability, rounded up to a whole percent. */
    private boolean happens(double probability) {
        return dice.below(100) < 100 * probability;
    }

    /**
     * Chooses up to {@code count} moves that have run changed code in other states, or have entered a changed function.
     */
    List<Move> movesReachingPatch(State state, int count) {
        // A HIT move has run changed code, and a NEAR move has only entered a changed function. NEAR moves are not
        // offered once all changed code has run (the useful distance is HIT). If only some changed code has run, they
        // are offered one time in four.
        boolean hitsOnly = corpus.maxUsefulDistance() == Distance.HIT || (corpus.plainCallRanPatch() && !dice.oneIn(4));
        Distance limit = hitsOnly ? Distance.HIT : Distance.NEAR;
        return leastTriedMoves(state, move -> corpus.distance(move).compareTo(limit) <= 0, count);
    }

    /**
     * Chooses up to {@code count} of the wanted moves that are possible in a state. It prefers the moves that have been
     * planned least often with the state's values, and counts the chosen moves as planned.
     */
    List<Move> leastTriedMoves(State state, Predicate<Move> wanted, int count) {
        record Rated(Move move, double novelty) {}
        List<Move> candidates =
                shuffleAndThinOut(alphabet(state).all().stream().filter(wanted).toList());
        List<Move> chosen = candidates.stream()
                .map(move -> new Rated(move, noveltyOf(move, state.start())))
                .sorted(Comparator.comparingDouble(Rated::novelty).reversed())
                .map(Rated::move)
                .filter(move -> !corpus.hasMade(state, move))
                .limit(count)
                .toList();
        for (Move move : chosen) {
            int[] tries = triesOf(move);
            for (Value value : state.start().values()) {
                tries[value.id()]++;
            }
        }
        return chosen;
    }

    /**
     * Rates how new a move is in a start state. Each value of the state adds 1/(n+1), where n is how often the move has
     * been planned with that value.
     */
    private double noveltyOf(Move move, StartState start) {
        int[] tries = triesOf(move);
        double novelty = 0;
        for (Value value : start.values()) {
            novelty += 1.0 / (1 + tries[value.id()]);
        }
        return novelty;
    }

    private int[] triesOf(Move move) {
        return triesWithValue.computeIfAbsent(move, absent -> new int[Dimension.VALUES.size()]);
    }

    /** Returns the moves in a random order, without most of the slow ones. */
    List<Move> shuffleAndThinOut(List<Move> moves) {
        List<Move> offered = dice.shuffled(moves);
        offered.removeIf(move -> move.has(CallRow.Flag.SLOW) && !dice.oneIn(SLOWDOWN));
        return offered;
    }

    /** Returns up to {@code count} random moves, of which few are slow. */
    List<Move> shuffleAndThinOut(List<Move> moves, int count) {
        return shuffleAndThinOut(moves).stream().limit(count).toList();
    }
}
