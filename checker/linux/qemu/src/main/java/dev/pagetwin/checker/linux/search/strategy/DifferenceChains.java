package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.DifferingStates;
import dev.pagetwin.checker.linux.search.DifferingStates.DifferingState;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.TryCounts;
import dev.pagetwin.checker.linux.search.Visit;
import dev.pagetwin.checker.linux.search.Visit.Checks;
import dev.pagetwin.checker.linux.search.Visit.Plan;
import dev.pagetwin.checker.linux.search.state.Alphabet;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Follows a difference from the base to its harm. Each job adds a call to a state in which the kernels differ, in many
 * ways, and then reclaims the pages and reads them back. A chain goes on while its pages still differ;
 * {@link DifferingStates} says which goes on first.
 */
final class DifferenceChains extends VisitSource {
    /** The calls that act on what a page has become, and that the builders of states lack. */
    private static final Set<CallType> USES = Set.of(CallType.READ, CallType.STG, CallType.SWAPOFF);

    /** The calls in a turn, unless it is the first with a new difference. */
    private static final int CALLS_PER_TURN = 12;

    /** How many calls go on from known states for each that looks for the difference in another start state. */
    private static final int CALLS_PER_VARIATION = 4;

    private final DifferingStates differingStates;
    private final TryCounts<Move> triedMoves = new TryCounts<>();
    private final TryCounts<DifferingState> variedCauses = new TryCounts<>();
    private final Map<List<String>, TryCounts<Value>> triedValues = new HashMap<>();
    private final Map<State, Set<Move>> plannedMoves = new HashMap<>();
    private int callsSinceVariations;

    DifferenceChains(VisitPlanner planner) {
        super(planner);
        this.differingStates = planner.corpus().differingStates();
    }

    @Override
    List<Plan> plans() {
        if (callsSinceVariations >= CALLS_PER_VARIATION * STATES_PER_JOB) {
            callsSinceVariations -= CALLS_PER_VARIATION * STATES_PER_JOB;
            List<Plan> variations = variations();
            if (!variations.isEmpty()) {
                return variations;
            }
        }
        Plan turn = differingStates.nextTurn(this::calls);
        if (turn == null) {
            return List.of();
        }
        callsSinceVariations += turn.moves().size();
        return List.of(turn);
    }

    /**
     * Causes a known difference in other start states. A wrong bit may be harmless in a memfd, and lose data on a disk.
     */
    private List<Plan> variations() {
        List<Plan> plans = new ArrayList<>();
        for (DifferingState cause : variedCauses.takeLeastTried(differingStates.causes(), 1)) {
            State state = cause.state();
            List<Value> others = dice.shuffled(Dimension.VALUES);
            others.removeAll(state.start().values());
            TryCounts<Value> tries = triedValues.computeIfAbsent(cause.differing(), absent -> new TryCounts<>());
            List<List<Value>> changes = new ArrayList<>(List.of(someDefaults()));
            tries.takeLeastTried(others, STATES_PER_JOB - 1).forEach(value -> changes.add(List.of(value)));
            List<Move> earlier = state.depth() == 0 ? List.of() : state.before().moves();
            for (List<Value> values : changes) {
                StartState start = corpus.valid().vary(state.start(), values);
                if (start != null) {
                    plans.add(new Plan(new State(start, earlier), List.of(state.last()), Checks.FOLLOW));
                }
            }
        }
        return plans;
    }

    /** The default values of a random half of the dimensions. */
    private List<Value> someDefaults() {
        return StartState.DEFAULT.values().stream()
                .filter(value -> dice.oneIn(2))
                .toList();
    }

    /** A new difference gets each call that changes pages. A known one first gets those that have acted on it. */
    private List<Move> calls(DifferingState candidate) {
        Set<Move> planned = plannedMoves.computeIfAbsent(candidate.state(), absent -> new HashSet<>());
        List<Move> moves = calls(candidate, planned);
        planned.addAll(moves);
        return moves;
    }

    private List<Move> calls(DifferingState candidate, Set<Move> planned) {
        Alphabet alphabet = planner.alphabet(candidate.state());
        List<Move> changing = changingPages(alphabet, candidate.state());
        if (planned.isEmpty() && candidate.isFirst()) {
            return changing;
        }
        List<Move> acting = dice.shuffled(alphabet.all());
        acting.retainAll(differingStates.actingOn(candidate.differing()));
        return Stream.of(acting, changing, planner.offer(alphabet.all()))
                .map(moves ->
                        moves.stream().filter(move -> !planned.contains(move)).toList())
                .filter(untried -> !untried.isEmpty())
                .findFirst()
                .map(untried -> triedMoves.takeLeastTried(untried, CALLS_PER_TURN))
                .orElse(List.of());
    }

    /** The calls that lead to other page states, and the one that has made the difference. */
    private static List<Move> changingPages(Alphabet alphabet, State state) {
        List<Move> moves = new ArrayList<>(alphabet.builders());
        // The alphabet has the plain call on the whole folio before its variants.
        Set<List<Object>> uses = new HashSet<>();
        for (Move move : alphabet.all()) {
            if (USES.contains(move.type())
                            && uses.add(List.of(move.type(), move.call().mm()))
                    || move.equals(state.last())) {
                moves.add(move);
            }
        }
        return moves.stream().distinct().toList();
    }

    @Override
    public void learn(Job job, JobResult result) {
        super.learn(job, result);
        if (job instanceof Visit.Batch batch) {
            batch.plans().forEach(plan -> differingStates.endTurn(plan.state()));
        }
    }

    /**
     * Enough for all calls of a turn, since entering a state on both kernels costs as much as several. A stall ends the
     * job.
     */
    @Override
    long stepsPerJob() {
        return 15 * SearchBudget.JOB;
    }

    @Override
    public Map<String, Long> leftOut() {
        return Map.of("states that differ from the base, and were not followed", differingStates.unfollowed());
    }
}
