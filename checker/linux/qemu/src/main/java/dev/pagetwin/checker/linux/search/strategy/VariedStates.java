package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.TryCounts;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.tester.TransitionChecks;
import dev.pagetwin.checker.linux.search.tester.TransitionPlan;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Repeats earlier tests in slightly different states of memory. An earlier test is a {@link Transition}: one call (a
 * {@link Move}) in one state.
 *
 * <p>A state consists of a {@link StartState} and the calls made since. The start state has one <em>value</em> for each
 * property of the folio under test, such as {@code folio=pmd} or {@code backing=shared}. Most variations change one
 * value, and any others that conflict with it.
 */
final class VariedStates extends TransitionSource {
    private static final int TRANSITIONS_PER_JOB = 2;

    /**
     * A type of call, and a hash of its path through the patched code. The aim is to try each such pair with every
     * value.
     */
    private record CallOnPath(CallType type, int path) {}

    private final CorpusQueue queue;
    private final Map<CallOnPath, TryCounts<Dimension.Value>> triedValues = new HashMap<>();

    /** The combinations of a type of call, a backing and a folio size that have been planned. */
    private final Set<CallOnFolio> triedFolios = new HashSet<>();

    VariedStates(TransitionPlanner planner) {
        super(planner);
        // Transitions with an injected failure are normally left out. They are used only while the patched code has run
        // in no other way.
        this.queue = CorpusQueue.repeating(
                planner.corpus(),
                transition -> transition.hasNoInjectedFailure()
                        || (transition.ranPatch() && !planner.corpus().hasRunPatchWithoutInjection()));
    }

    @Override
    List<TransitionPlan> plans() {
        List<TransitionPlan> plans = new ArrayList<>();
        for (Transition transition : queue.nextTransitions(TRANSITIONS_PER_JOB)) {
            CallOnPath call =
                    new CallOnPath(transition.move().type(), transition.reach().path());
            TryCounts<Dimension.Value> tries = triedValues.computeIfAbsent(call, _ -> new TryCounts<>());
            plans.addAll(variations(transition, tries, STATES_PER_JOB / TRANSITIONS_PER_JOB));
        }
        return plans;
    }

    /**
     * Plans a transition's move in states near its own:
     *
     * <ul>
     *   <li>a simpler state;
     *   <li>a state with a backing or folio size that this type of call has not had yet;
     *   <li>{@code count} states that each have one of the least tried values, according to {@code tries}.
     * </ul>
     */
    private List<TransitionPlan> variations(Transition transition, TryCounts<Dimension.Value> tries, int count) {
        StartState start = transition.from().start();
        List<Dimension.Value> otherValues = dice.shuffled(Dimension.VALUES);
        otherValues.removeAll(start.values());
        List<Dimension.Value> chosen = new ArrayList<>();
        // A search that only builds an index (of which calls reach which functions) tries no new backing or folio size.
        Dimension.Value newFolio = corpus.buildsIndex() ? null : takeUntriedFolio(transition, otherValues);
        if (newFolio != null) {
            chosen.add(newFolio);
        }
        chosen.addAll(tries.takeLeastTried(otherValues, count));

        List<TransitionPlan> plans = new ArrayList<>();
        Move move = transition.move();
        // The move may be made by a child process, and the simpler state may have lost the fork that created that
        // child. So the move is also planned for process 0, which always exists at the start.
        plans.add(planner.plan(
                simplerState(transition),
                List.of(move.with(Arg.MM, 0), move),
                TransitionChecks.READ_BACK_IF_PATCH_RAN));
        for (Dimension.Value value : chosen) {
            StartState varied = corpus.validStartStates().nearestWith(start, List.of(value));
            if (varied != null) {
                plans.add(planner.repeatIn(new State(varied, transition.from().moves()), transition));
            }
        }
        return plans;
    }

    /**
     * Returns the first value that leads to a new combination of call type, backing and folio size, and records that
     * combination. Returns null if no value does.
     */
    private Dimension.@Nullable Value takeUntriedFolio(Transition transition, List<Dimension.Value> values) {
        for (Dimension.Value value : values) {
            StartState varied = transition.from().start().with(List.of(value));
            if (triedFolios.add(CallOnFolio.of(transition, varied))) {
                return value;
            }
        }
        return null;
    }

    /**
     * Returns a transition's state with more default values, and with a random third of its earlier calls dropped.
     * Values and calls that are not needed to reach the patch cost time, and may mask a bug.
     */
    private State simplerState(Transition transition) {
        State nearerDefault = new StateBlender(corpus, dice).stateTowards(transition, StartState.DEFAULT);
        return new State(
                nearerDefault.start(),
                nearerDefault.moves().stream().filter(_ -> !dice.oneIn(3)).toList());
    }
}
