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

/** Chooses calls and states for the sources of the directed search, and remembers what all of them have tried. */
final class VisitPlanner {
    /** A slow call costs about as much as this many others, so it is offered that much less often. */
    private static final int SLOWDOWN = 16;

    private final Corpus corpus;
    private final Dice dice;

    /** For each move, how often it was planned with each value of a start state, by the value's id. */
    private final Map<Move, int[]> triesWithValue = new HashMap<>();

    private final Set<CallOnFolio> triedFolios = new HashSet<>();
    private final Set<Integer> visitedStateHashes = new HashSet<>();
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

    Alphabet alphabet(State state) {
        return Alphabet.of(corpus.kernels().features(), state);
    }

    /** Returns whether this is the first visit of a state. */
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
                .filter(move -> !corpus.made(state, move))
                .toList();
        return new Plan(state, newMoves, checks(wanted));
    }

    private Checks checks(Checks wanted) {
        if (corpus.indexing()) {
            return Checks.DIRECTED;
        }
        if (!corpus.kernels().directed()) {
            return Checks.READ_BACK;
        }
        // A patch that no call runs may have changed the data that all calls work on.
        boolean unreached = corpus.maxUsefulDistance() == Distance.FAR && !corpus.hit();
        return unreached && dice.oneIn(4) ? Checks.READ_BACK : wanted;
    }

    /**
     * Plans a transition's call in another state, at times by the other process, and a few more calls that may reach
     * the patch.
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
     * Plans a transition's call in a simpler state, on a kind of folio that is new to the call, and with each of the
     * {@code count} least tried values.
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
        plans.add(plan(simplerState(transition), List.of(move.with(Arg.MM, 0), move), Checks.DIRECTED));
        for (Value value : chosen) {
            StartState varied = corpus.valid().vary(start, List.of(value));
            if (varied != null) {
                plans.add(repeatIn(new State(varied, transition.from().moves()), transition));
            }
        }
        return plans;
    }

    /** Returns the first value that gives the call a backing and folio size that it has not had, or null. */
    private @Nullable Value takeUntriedFolio(Transition transition, List<Value> values) {
        for (Value value : values) {
            StartState varied = transition.from().start().with(List.of(value));
            if (triedFolios.add(CallOnFolio.of(transition, varied))) {
                return value;
            }
        }
        return null;
    }

    /** Drops some values and earlier calls. What a path does not need may hide a bug on it, and costs time. */
    private State simplerState(Transition transition) {
        State plainer = stateTowards(transition, StartState.DEFAULT);
        return new State(
                plainer.start(),
                plainer.moves().stream().filter(move -> !dice.oneIn(3)).toList());
    }

    /**
     * Gives a transition's state the values of {@code target}, except those with which its path through the patch is
     * seldom taken.
     */
    State stateTowards(Transition transition, StartState target) {
        StartState start = transition.from().start();
        List<Value> adopted = dice.shuffled(target.values());
        adopted.removeIf(value -> dice.below(100) >= 100 * corpus.keepsPath(transition, value));
        List<Value> fixed = new ArrayList<>(start.values());
        fixed.removeIf(value -> adopted.contains(target.values().get(value.dimension())));
        for (Value value : adopted) {
            fixed.add(value);
            StartState varied = corpus.valid().vary(start, fixed);
            if (varied == null) {
                fixed.remove(value);
            } else {
                start = varied;
            }
        }
        return new State(start, transition.from().moves());
    }

    /**
     * Chooses up to {@code count} moves that have run changed code in other states, or have entered a changed function.
     */
    List<Move> movesReachingPatch(State state, int count) {
        boolean hitsOnly = corpus.maxUsefulDistance() == Distance.HIT || corpus.hit() && !dice.oneIn(4);
        Distance limit = hitsOnly ? Distance.HIT : Distance.NEAR;
        return leastTriedMoves(state, move -> corpus.distance(move).compareTo(limit) <= 0, count);
    }

    /**
     * Chooses the wanted moves that were planned least with the values of a state, so that each call meets each value.
     */
    List<Move> leastTriedMoves(State state, Predicate<Move> wanted, int count) {
        record Rated(Move move, double novelty) {}
        List<Move> candidates =
                offer(alphabet(state).all().stream().filter(wanted).toList());
        List<Move> chosen = candidates.stream()
                .map(move -> new Rated(move, novelty(move, state.start())))
                .sorted(Comparator.comparingDouble(Rated::novelty).reversed())
                .map(Rated::move)
                .filter(move -> !corpus.made(state, move))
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

    private double novelty(Move move, StartState start) {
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
    List<Move> offer(List<Move> moves) {
        List<Move> offered = dice.shuffled(moves);
        offered.removeIf(move -> move.has(CallRow.Flag.SLOW) && !dice.oneIn(SLOWDOWN));
        return offered;
    }

    /** Returns up to {@code count} random moves, of which few are slow. */
    List<Move> offer(List<Move> moves, int count) {
        return offer(moves).stream().limit(count).toList();
    }
}
