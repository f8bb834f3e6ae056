package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.Corpus.Distance;
import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.TryCounts;
import dev.pagetwin.checker.linux.search.Visit.Checks;
import dev.pagetwin.checker.linux.search.Visit.Plan;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Goes to states that differ from the known ones in many dimensions. Mostly it makes the calls there that reach the
 * patch. While a changed function has not run, half of its jobs make any calls in the next covering start state.
 */
final class DistantStates extends VisitSource {
    private static final int VALUES_CHANGED = 12;

    private final List<StartState> starts;
    private final boolean endsAtPatch;
    private final CorpusQueue queue;
    private final Map<Integer, TryCounts<Value>> triedValuesByPath = new HashMap<>();
    private int startsUsed;

    DistantStates(VisitPlanner planner, List<StartState> starts) {
        this(planner, starts, /* endsAtPatch= */ false);
    }

    private DistantStates(VisitPlanner planner, List<StartState> starts, boolean endsAtPatch) {
        super(planner);
        this.starts = starts;
        this.endsAtPatch = endsAtPatch;
        this.queue = CorpusQueue.repeating(planner.corpus(), Transition::plain);
    }

    /**
     * A source that ends once a call has run the patch. Other strategies need such a call, and the index may have none.
     */
    static DistantStates untilPatchRuns(VisitPlanner planner, List<StartState> starts) {
        return new DistantStates(planner, starts, /* endsAtPatch= */ true);
    }

    @Override
    List<Plan> plans() {
        if (endsAtPatch && corpus.hit()) {
            return List.of();
        }
        boolean undirected = !corpus.kernels().directed() || corpus.entries().isEmpty();
        if (undirected || dice.oneIn(corpus.maxUsefulDistance() == Distance.FAR ? 2 : 10)) {
            return List.of(anyCallsIn(new State(nextStart())));
        }
        List<Plan> plans = new ArrayList<>();
        for (Transition transition : queue.next(STATES_PER_JOB)) {
            State state = planner.stateTowards(transition, target(transition));
            plans.add(planner.repeatIn(state, transition));
        }
        return plans;
    }

    private Plan anyCallsIn(State state) {
        List<Move> moves = new ArrayList<>(List.of(Move.IDLE));
        moves.addAll(planner.leastTriedMoves(state, move -> true, MANY_CALLS));
        return planner.plan(state, moves, Checks.DIRECTED);
    }

    /** Chooses the values to adopt. Covering states alone would not do: a value with many conflicts is rare in them. */
    private StartState target(Transition transition) {
        if (dice.oneIn(3)) {
            return nextStart();
        }
        TryCounts<Value> tries =
                triedValuesByPath.computeIfAbsent(transition.reach().path(), absent -> new TryCounts<>());
        return transition.from().start().with(tries.takeLeastTried(dice.shuffled(Dimension.VALUES), VALUES_CHANGED));
    }

    private StartState nextStart() {
        return starts.get(startsUsed++ % starts.size());
    }
}
