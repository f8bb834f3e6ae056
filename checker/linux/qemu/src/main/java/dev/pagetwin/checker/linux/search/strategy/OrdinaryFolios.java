package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.tester.TransitionChecks;
import dev.pagetwin.checker.linux.search.tester.TransitionPlan;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The part of the directed search that tests calls in the most ordinary states. For each combination of call type,
 * backing and folio size in the corpus, it makes the call with each flag and on each part of a folio that is otherwise
 * in the default state, with MTE tags and without. Most real memory is in such a state, but the generated start states,
 * which combine many unusual values, hardly ever are.
 */
final class OrdinaryFolios extends TransitionSource {
    private static final List<StartState> ORDINARY_STATES = List.of(StartState.DEFAULT, StartState.parse("tags=none"));

    private final CorpusQueue queue;

    OrdinaryFolios(TransitionPlanner planner) {
        super(planner);
        Set<CallOnFolio> queued = new HashSet<>();
        this.queue = CorpusQueue.once(
                planner.corpus(),
                transition -> transition.hasCallWithoutInjectedFailure()
                        && transition.wasEffectChecked()
                        && queued.add(CallOnFolio.of(transition)));
    }

    @Override
    List<TransitionPlan> plans() {
        Transition transition = queue.poll();
        if (transition == null) {
            return List.of();
        }
        CallOnFolio call = CallOnFolio.of(transition);
        List<TransitionPlan> plans = new ArrayList<>();
        for (State state : ordinaryStates(call)) {
            List<Move> moves = planner.leastTriedMoves(state, move -> move.type() == call.type(), MANY_CALLS);
            plans.add(planner.plan(state, moves, TransitionChecks.READ_BACK_IF_PATCH_RAN));
        }
        return plans;
    }

    private Set<State> ordinaryStates(CallOnFolio call) {
        Set<State> states = new LinkedHashSet<>();
        for (StartState ordinary : ORDINARY_STATES) {
            StartState start = corpus.validStartStates().nearestWith(ordinary, List.of(call.backing(), call.folio()));
            if (start != null) {
                states.add(new State(start));
            }
        }
        return states;
    }

    /** Each call gets only one job, which should get through its flags. */
    @Override
    long stepsPerJob() {
        return 4 * SearchBudget.STEPS_PER_JOB;
    }
}
