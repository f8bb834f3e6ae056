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
 * Chooses moves and states for the sources of the directed search, the {@link VisitSource}s. They share one planner,
 * which remembers what all of them have tried, so that they do not repeat each other.
 *
 * <p>A {@link Move} is a call whose pages are relative to the folio under test, and a {@link Transition} is a move that
 * was made in one state. A {@link Plan} is a state with the moves to make in it; running it is a <em>visit</em>. A
 * <em>value</em> is one property of a start state, such as {@code folio=pmd}. A transition's <em>path</em> is the part
 * of the patch that its call ran. The planner aims to try each move with each value, while the call still runs the
 * patch.
 */
final class VisitPlanner {
    /** A slow call costs about as much as this many others, so it is offered that much less often. */
    private static final int SLOWDOWN = 16;

    private final Corpus corpus;
    private final Dice dice;

    /** For each move, how often it was planned with each value of a start state, by the value's id. */
    private final Map<Move, int[]> triesWithValue = new HashMap<>();

    /** The combinations of a type of call, a backing and a folio size that {@link #variations} has asked for. */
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
        // A patch that no call runs may still have changed data that all calls work on. So in that case, one plan in
        // four reads the pages back after any call.
        boolean patchIsUnreached = corpus.maxUsefulDistance() == Distance.FAR && !corpus.plainCallRanPatch();
        return patchIsUnreached && dice.oneIn(4) ? Checks.READ_BACK : wanted;
    }

    /**
     * Plans a transition's move in another state. Sometimes the other process makes the move too. A few further moves
     * that may reach the patch are added.
     */
    Plan repeatIn(State state, Transition transition) {
        List<Move> moves = new ArrayList<>();
        Move byOtherProcess = transition.move().with(Arg.MM, transition.call().mm() == 0 ? 1 : 0);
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
        Value newFolio = corpus.indexing() ? null : takeUntriedFolio(transition, otherValues);
        if (newFolio != null) {
            chosen.add(newFolio);
        }
        chosen.addAll(tries.takeLeastTried(otherValues, count));

        List<Plan> plans = new ArrayList<>();
        Move move = transition.move();
        // The simpler state may have lost the fork that made the move's process, so process 0 makes the move too.
        plans.add(plan(simplerState(transition), List.of(move.with(Arg.MM, 0), move), Checks.DIRECTED));
        for (Value value : chosen) {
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
     * Returns a transition's state, changed to resemble {@code target}. Each value is adopted with the estimated chance
     * that the call keeps its path, and only if the state stays valid. The other dimensions keep their values.
     */
    State stateTowards(Transition transition, StartState target) {
        StartState start = transition.from().start();
        List<Value> adoptedValues = dice.shuffled(target.values());
        adoptedValues.removeIf(value -> !happens(corpus.chanceToKeepPath(transition, value)));
        // Keep the state's own value in each dimension for which none is adopted.
        List<Value> keptValues = new ArrayList<>(start.values());
        keptValues.removeIf(value -> adoptedValues.contains(target.values().get(value.dimension())));
        // Adopt the values one by one, and skip a value if it conflicts with the values kept so far.
        for (Value value : adoptedValues) {
            keptValues.add(value);
            StartState varied = corpus.validStartStates().vary(start, keptValues);
            if (varied == null) {
                keptValues.remove(value);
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
        // A HIT move has run changed code. A NEAR move has only entered a changed function. Once some call is a HIT,
        // NEAR moves are offered at most one time in four.
        boolean hitsOnly = corpus.maxUsefulDistance() == Distance.HIT || (corpus.plainCallRanPatch() && !dice.oneIn(4));
        Distance limit = hitsOnly ? Distance.HIT : Distance.NEAR;
        return leastTriedMoves(state, move -> corpus.distance(move).compareTo(limit) <= 0, count);
    }

    /**
     * Chooses up to {@code count} wanted moves that were planned least often with the values of a state, and counts
     * them as tried.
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
