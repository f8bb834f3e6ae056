package dev.pagetwin.checker.model.random.generate;

import static dev.pagetwin.checker.model.random.generate.Activities.MAX_ACTIVITY_STEPS;
import static dev.pagetwin.checker.model.random.generate.Activities.simulate;

import dev.pagetwin.checker.model.random.generate.Activities.Activity;
import dev.pagetwin.checker.model.random.generate.Activities.Kind;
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
 * A run that tries every way to interrupt one activity on one folio, like a model checker that allows a single
 * preemption. Random steps would hit such races only by luck.
 *
 * <p>An activity is a whole action of several steps, such as a swap-out: see {@link Activities}. The interrupted
 * activity is the <em>victim</em>. The state between two of its steps is a <em>race window</em>. For each window and
 * each other activity there is one case:
 *
 * <ol>
 *   <li>Take the steps from an empty machine to the start state.
 *   <li>Take the victim's steps up to the window.
 *   <li>Take all steps of the other activity, and perhaps of a second one.
 *   <li>Let the victim finish.
 *   <li>Read back and free everything, so that the next case can follow in the same run.
 * </ol>
 *
 * <p>The class first plans the cases on the specification alone, and then {@link #run} takes their steps on both
 * models. {@link Activities#simulate} does the planning: it takes a limited number of an activity's steps, adds them to
 * a list, and returns the state after them.
 *
 * @param preset the size of the machine, with all operations allowed
 * @param situation the kind of folio and machine, such as a shmem page with a synchronous swap device
 * @param start the state in which the victim begins, with the steps that lead there
 * @param hasDoubleInterruptions whether there are also cases with two interrupting activities in a row
 */
record InterruptedRun(
        Preset preset, RaceSituation situation, Start start, Activity victim, boolean hasDoubleInterruptions)
        implements ExhaustiveRun {
    static final MmId FIRST_MM = MmId.of(0);

    // The values for LiveRun.compareEvery: compare the states after each step, or leave those comparisons out.
    private static final int EACH_STEP = 1;
    private static final int NEVER = Integer.MAX_VALUE;

    /**
     * The kinds of activity that may be the second of two interruptions. These kinds can reuse what the first
     * interruption has freed, or change what it has mapped.
     */
    private static final Set<Kind> SECOND_INTERRUPTIONS =
            Set.of(Kind.WRITE, Kind.GUP_WRITE, Kind.SWAP_OUT, Kind.DISCARD);

    private static final Set<Kind> FAULTS =
            Set.of(Kind.READ, Kind.READ_BYPASSING_SWAP_CACHE, Kind.READ_FREEING_SLOT, Kind.WRITE);

    /**
     * The steps of one case, from the start state on. The victim is interrupted after the first {@code window} steps.
     */
    private record Case(List<Op> steps, int window) {}

    /** Whether the victim is a fault on a page that was just swapped out. */
    boolean suspendsSwapFault() {
        return start.history().equals(List.of(Kind.SWAP_OUT)) && FAULTS.contains(victim.kind());
    }

    /**
     * The combinations of test parameters that this run covers. Most are pairs, such as {@code [SHMEM, ASYNC]}, and a
     * few are longer. {@link InterruptedRunSelector} picks runs until every combination is covered.
     */
    List<List<Object>> testedPairs() {
        // The history lists the activities that led to the start state.
        List<List<Object>> pairs = new ArrayList<>(situation.testedPairs(List.of(start.history(), victim)));
        if (hasDoubleInterruptions) {
            pairs.add(List.of(start.history(), victim, situation.device(), "two interruptions"));
        }
        return pairs;
    }

    /** Computes the cases on the specification alone. Interruptions that take the same steps make one case. */
    private Set<Case> cases() {
        Activities activities = new Activities(preset.bounds());
        Machine startState = start.state();
        List<Op> uninterruptedSteps = new ArrayList<>();
        simulate(activities.begin(victim, startState), startState, MAX_ACTIVITY_STEPS, uninterruptedSteps);
        Set<Case> cases = new LinkedHashSet<>();
        for (int window = 1; window < uninterruptedSteps.size(); window++) {
            Machine suspended = simulate(activities.begin(victim, startState), startState, window, new ArrayList<>());
            Op resumption = uninterruptedSteps.get(window);
            for (List<Op> interruption : interruptions(activities, suspended, resumption)) {
                cases.add(caseOf(activities, window, interruption));
            }
        }
        return cases;
    }

    /** Suspends the victim after {@code window} steps, takes the steps of the interruption, and resumes the victim. */
    private Case caseOf(Activities activities, int window, List<Op> interruption) {
        List<Op> steps = new ArrayList<>();
        // A goal yields the victim's next step in any state, so it can go on after the interruption.
        Goal victimGoal = activities.begin(victim, start.state());
        Machine m = simulate(victimGoal, start.state(), window, steps);
        for (Op op : interruption) {
            steps.add(op);
            m = op.step(m).machine();
        }
        simulate(victimGoal, m, MAX_ACTIVITY_STEPS, steps);
        return new Case(steps, window);
    }

    /**
     * Lists the ways to interrupt the suspended victim, each as a list of steps. An interruption is one activity, or
     * two activities in a row. An activity that changes nothing is left out.
     *
     * @param resumption the victim's next step. An activity that begins with this step only continues the victim, and
     *     is left out
     */
    private Set<List<Op>> interruptions(Activities activities, Machine suspended, Op resumption) {
        Set<List<Op>> interruptions = new LinkedHashSet<>();
        for (Activity first : activities.candidatesIn(suspended)) {
            List<Op> steps = new ArrayList<>();
            Machine between = simulate(activities.begin(first, suspended), suspended, MAX_ACTIVITY_STEPS, steps);
            if (between.equals(suspended) || steps.get(0).equals(resumption)) {
                continue;
            }
            interruptions.add(steps);
            for (Activity second : activities.candidatesIn(between)) {
                if (hasDoubleInterruptions && SECOND_INTERRUPTIONS.contains(second.kind())) {
                    List<Op> stepsOfBoth = new ArrayList<>(steps);
                    Machine afterSecond =
                            simulate(activities.begin(second, between), between, MAX_ACTIVITY_STEPS, stepsOfBoth);
                    if (!afterSecond.equals(between)) {
                        interruptions.add(stepsOfBoth);
                    }
                }
            }
        }
        return interruptions;
    }

    /** A rough estimate, from which the default budget of a search is computed. */
    @Override
    public int expectedSteps() {
        return hasDoubleInterruptions ? 2_400 : 1_100;
    }

    /**
     * Takes the steps of each case. The implementation may make other legal choices than the planning assumed. A
     * planned step that has become impossible is then skipped.
     */
    @Override
    public void run(LiveRun run) {
        // With dynamic tag storage, the frames for tags may hold ordinary data while no tags need them. The cleanup
        // tests that: it stores data in each unused block of such frames, and frees the data again.
        Cleanup cleanup = new Cleanup(run, new KernelGoals(preset.bounds(), run::allows) {
            /** The situation says which frames of a block get the data. */
            @Override
            protected List<Integer> framesForData(int blockPages) {
                return situation.tagStorage().framesWithData;
            }
        });
        int previousWindow = 0;
        for (Case interleaving : cases()) {
            // Take the steps up to the window. All cases with the same window share these steps. Comparing the states
            // of the two models is costly, so only the first of these cases does it.
            boolean isNewWindow = interleaving.window() > previousWindow;
            run.compareEvery(isNewWindow ? EACH_STEP : NEVER);
            previousWindow = interleaving.window();
            start.steps().forEach(run::takeIfEnabled);
            interleaving.steps().subList(0, interleaving.window()).forEach(run::takeIfEnabled);
            // Take the interruption and the rest of the victim.
            run.compareEvery(EACH_STEP);
            interleaving.steps().stream().skip(interleaving.window()).forEach(run::takeIfEnabled);
            // Read all tags back and free everything. The cleanup compares the states only once, at its end.
            run.compareEvery(NEVER);
            cleanup.appendWithSurvivor(/* survivor= */ FIRST_MM);
            // The next case needs an empty machine, so stop if the cleanup has left anything over.
            if (run.isOver() || !Cleanup.leftOver(run.machine()).isEmpty()) {
                return;
            }
        }
    }
}
