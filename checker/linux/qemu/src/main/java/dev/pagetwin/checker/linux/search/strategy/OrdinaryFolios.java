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
 * Repeats the calls of earlier tests on ordinary folios, whose properties have their default values. Most real memory
 * is like that. But the search's generated states combine many unusual values, so they are hardly ever ordinary.
 *
 * <p>Each job takes one earlier test, a {@link Transition}. It keeps only the type of call, the folio's size and the
 * folio's backing (such as anonymous or shared). It then tries the variants of that call ({@link Move}s), which differ
 * in their flags and in the part of the folio that they cover. It does so with MTE tags and without.
 */
final class OrdinaryFolios extends TransitionSource {
    private static final List<StartState> ORDINARY_STATES = List.of(StartState.DEFAULT, StartState.parse("tags=none"));

    private final CorpusQueue queue;

    OrdinaryFolios(TransitionPlanner planner) {
        super(planner);
        // Only the first test with each CallOnFolio is queued: add() rejects the later ones.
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

    /** Returns the ordinary states, changed to have the backing and folio size of {@code call}. */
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

    /** Returns four times the usual budget, since one job has to try all variants of its call. */
    @Override
    long stepsPerJob() {
        return 4 * SearchBudget.STEPS_PER_JOB;
    }
}
