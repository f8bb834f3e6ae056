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

/** Repeats transitions in slightly different states, mostly with one value changed. */
final class VariedStates extends TransitionSource {
    private static final int TRANSITIONS_PER_JOB = 2;

    /** The aim is to try each type of call, on each path through the patch, with every value. */
    private record CallOnPath(CallType type, int path) {}

    private final CorpusQueue queue;
    private final Map<CallOnPath, TryCounts<Dimension.Value>> triedValues = new HashMap<>();

    private final Set<CallOnFolio> triedFolios = new HashSet<>();

    VariedStates(TransitionPlanner planner) {
        super(planner);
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

    private List<TransitionPlan> variations(Transition transition, TryCounts<Dimension.Value> tries, int count) {
        StartState start = transition.from().start();
        List<Dimension.Value> otherValues = dice.shuffled(Dimension.VALUES);
        otherValues.removeAll(start.values());
        List<Dimension.Value> chosen = new ArrayList<>();
        Dimension.Value newFolio = corpus.buildsIndex() ? null : takeUntriedFolio(transition, otherValues);
        if (newFolio != null) {
            chosen.add(newFolio);
        }
        chosen.addAll(tries.takeLeastTried(otherValues, count));

        List<TransitionPlan> plans = new ArrayList<>();
        Move move = transition.move();
        // The simpler state may have lost the fork that created the move's process, so try process 0 too.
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

    /** Returns the first value that gives a new {@code CallOnFolio}, and records that. Null if none does. */
    private Dimension.@Nullable Value takeUntriedFolio(Transition transition, List<Dimension.Value> values) {
        for (Dimension.Value value : values) {
            StartState varied = transition.from().start().with(List.of(value));
            if (triedFolios.add(CallOnFolio.of(transition, varied))) {
                return value;
            }
        }
        return null;
    }

    /** Values and calls that are not needed to reach the patch cost time, and may mask a bug. */
    private State simplerState(Transition transition) {
        State nearerDefault = new StateBlender(corpus, dice).stateTowards(transition, StartState.DEFAULT);
        return new State(
                nearerDefault.start(),
                nearerDefault.moves().stream().filter(_ -> !dice.oneIn(3)).toList());
    }
}
