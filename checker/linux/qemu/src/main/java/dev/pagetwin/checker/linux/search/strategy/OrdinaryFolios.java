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
 * Tries the variants of earlier calls on folios with default values, but the same size and backing. Most real memory is
 * like that, while the generated states combine many unusual values.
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
        Transition transition = queue.nextTransition();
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

    /** One job has to try all variants of its call. */
    @Override
    long stepsPerJob() {
        return 4 * SearchBudget.STEPS_PER_JOB;
    }
}
