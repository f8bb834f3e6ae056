package dev.pagetwin.checker.model.random.generate;

import static dev.pagetwin.checker.model.random.generate.Activities.MAX_ACTIVITY_STEPS;
import static dev.pagetwin.checker.model.random.generate.Activities.simulate;

import dev.pagetwin.checker.model.random.generate.Activities.Activity;
import dev.pagetwin.checker.model.random.generate.Activities.Kind;
import dev.pagetwin.checker.model.random.generate.Activities.Simulation;
import dev.pagetwin.checker.model.random.generate.RaceStartStates.Start;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.state.MmId;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Tries every way to interrupt one activity, the victim, like a model checker that allows a single preemption. Random
 * steps would hit such races only by luck. There is a case for each point between two of its steps, and each other
 * activity that changes the state. Cases are planned on the specification alone, and each frees everything.
 */
record InterruptedRun(
        Preset preset, RaceSituation situation, Start start, Activity victim, boolean hasDoubleInterruptions)
        implements ExhaustiveRun {
    static final MmId FIRST_MM = MmId.of(0);

    /** Activities that can reuse what the first interruption has freed, or change what it has mapped. */
    private static final Set<Kind> SECOND_INTERRUPTIONS =
            Set.of(Kind.WRITE, Kind.GUP_WRITE, Kind.SWAP_OUT, Kind.DISCARD);

    private static final Set<Kind> FAULTS =
            Set.of(Kind.READ, Kind.READ_BYPASSING_SWAP_CACHE, Kind.READ_FREEING_SLOT, Kind.WRITE);

    private record Case(List<Op> steps, int interruptedAfter) {
        List<Op> stepsBeforeInterruption() {
            return steps.subList(0, interruptedAfter);
        }

        List<Op> stepsFromInterruptionOn() {
            return steps.subList(interruptedAfter, steps.size());
        }
    }

    boolean interruptsSwapFault() {
        return start.history().equals(List.of(Kind.SWAP_OUT)) && FAULTS.contains(victim.kind());
    }

    /** The pairs of parameter values, such as {@code [SHMEM, ASYNC]}, that this run contributes to pairwise testing. */
    List<List<Object>> testedCombinations() {
        List<Object> historyAndVictim = List.of(start.history(), victim);
        List<List<Object>> combinations = new ArrayList<>(situation.coverage().testedPairs(historyAndVictim));
        if (hasDoubleInterruptions) {
            // A run with single interruptions lacks this entry, and so cannot be selected in place of this run.
            combinations.add(List.of(start.history(), victim, situation.device(), "two interruptions"));
        }
        return combinations;
    }

    /** Triples of the history, the victim, and a property that selects a path through core mm, such as shmem. */
    List<List<Object>> testedCodePaths() {
        List<List<Object>> triples = new ArrayList<>();
        for (Object property : situation.coverage().valuesThatSelectCodePaths()) {
            triples.add(List.of(start.history(), victim, property));
        }
        return triples;
    }

    /** A rough estimate, from which the default budget of a search is computed. */
    @Override
    public int expectedSteps() {
        return hasDoubleInterruptions ? 2_400 : 1_100;
    }

    // ---- running the cases on both models

    @Override
    public void run(LiveRun run) {
        Cleanup cleanup = new Cleanup(run, new GoalsWithDataInTagStorage(run, preset, situation));
        int previousPoint = 0;
        for (Case testCase : planCases()) {
            boolean isFirstCaseAtThisPoint = testCase.interruptedAfter() > previousPoint;
            previousPoint = testCase.interruptedAfter();
            takeStepsOfCase(run, testCase, isFirstCaseAtThisPoint);
            // The cleanup compares the states only once, at its end.
            run.compareEvery(NEVER);
            cleanup.appendWithSurvivor(/* survivor= */ FIRST_MM);
            if (!cleanup.isReadyForNextCase()) {
                return;
            }
        }
    }

    /** The design may choose otherwise than the plan assumed. A step that has become impossible is then skipped. */
    private void takeStepsOfCase(LiveRun run, Case testCase, boolean isFirstCaseAtThisPoint) {
        // Comparing states is costly, so the steps that several cases share are compared only once.
        run.compareEvery(isFirstCaseAtThisPoint ? EACH_STEP : NEVER);
        start.steps().forEach(run::takeIfEnabled);
        testCase.stepsBeforeInterruption().forEach(run::takeIfEnabled);

        run.compareEvery(EACH_STEP);
        testCase.stepsFromInterruptionOn().forEach(run::takeIfEnabled);
    }

    /** Makes the cleanup put data into the frames of a block that the situation names, instead of always the first. */
    private static final class GoalsWithDataInTagStorage extends KernelGoals {
        private final List<Integer> frameIndexes;

        GoalsWithDataInTagStorage(LiveRun run, Preset preset, RaceSituation situation) {
            super(preset.bounds(), run::allows);
            this.frameIndexes = situation.tagStorage().framesWithData;
        }

        @Override
        protected List<Integer> frameIndexesToFillWithData(int blockPages) {
            return frameIndexes;
        }
    }

    // ---- planning the cases on the specification

    /** Interruptions that take the same steps make one case. */
    private Set<Case> planCases() {
        Activities activities = new Activities(preset.bounds());
        List<Op> victimSteps =
                activities.simulateActivity(victim, start.state()).steps();
        Set<Case> cases = new LinkedHashSet<>();
        for (int stepsTaken = 1; stepsTaken < victimSteps.size(); stepsTaken++) {
            Goal victimGoal = activities.goalOf(victim, start.state());
            Machine suspended = simulate(victimGoal, start.state(), stepsTaken).endState();
            Op nextVictimStep = victimSteps.get(stepsTaken);
            for (List<Op> interruption : listInterruptions(activities, suspended, nextVictimStep)) {
                cases.add(planCase(activities, stepsTaken, interruption));
            }
        }
        return cases;
    }

    private Set<List<Op>> listInterruptions(Activities activities, Machine suspended, Op nextVictimStep) {
        Set<List<Op>> interruptions = new LinkedHashSet<>();
        for (Activity activity : activities.candidatesIn(suspended)) {
            Simulation first = activities.simulateActivity(activity, suspended);
            boolean changesNothing = first.endState().equals(suspended);
            if (changesNothing) {
                continue;
            }
            // An activity that begins with the victim's own next step would continue the victim, and not interrupt it.
            Op openingStep = first.steps().get(0);
            if (openingStep.equals(nextVictimStep)) {
                continue;
            }
            interruptions.add(first.steps());
            if (hasDoubleInterruptions) {
                interruptions.addAll(extendBySecondActivity(activities, first));
            }
        }
        return interruptions;
    }

    private static List<List<Op>> extendBySecondActivity(Activities activities, Simulation first) {
        List<List<Op>> interruptions = new ArrayList<>();
        for (Activity activity : activities.candidatesIn(first.endState())) {
            if (!SECOND_INTERRUPTIONS.contains(activity.kind())) {
                continue;
            }
            Simulation second = activities.simulateActivity(activity, first.endState());
            if (!second.endState().equals(first.endState())) {
                List<Op> steps = new ArrayList<>(first.steps());
                steps.addAll(second.steps());
                interruptions.add(steps);
            }
        }
        return interruptions;
    }

    private Case planCase(Activities activities, int interruptedAfter, List<Op> interruption) {
        // A goal yields the victim's next step in any state, so it can go on after the interruption.
        Goal victimGoal = activities.goalOf(victim, start.state());
        Simulation beginning = simulate(victimGoal, start.state(), interruptedAfter);
        Machine m = beginning.endState();
        for (Op op : interruption) {
            m = op.step(m).machine();
        }
        Simulation rest = simulate(victimGoal, m, MAX_ACTIVITY_STEPS);

        List<Op> steps = new ArrayList<>(beginning.steps());
        steps.addAll(interruption);
        steps.addAll(rest.steps());
        return new Case(steps, interruptedAfter);
    }
}
