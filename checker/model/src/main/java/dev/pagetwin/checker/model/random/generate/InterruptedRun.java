package dev.pagetwin.checker.model.random.generate;

import static dev.pagetwin.checker.model.random.generate.Activities.MOST_STEPS;
import static dev.pagetwin.checker.model.random.generate.Activities.follow;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.random.generate.Activities.Activity;
import dev.pagetwin.checker.model.random.generate.Activities.Kind;
import dev.pagetwin.checker.model.random.generate.Situation.Start;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile.Device;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.state.MmId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * A run that tries every way to interrupt one activity on one folio, as the model checker CHESS does with a bound of
 * one preemption. Random steps would hit such races only by luck.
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
 * <p>The cases are planned with {@link Activities#follow}, which runs an activity on the specification alone, up to a
 * limit on its steps. It adds the steps to a list, and returns the state after them.
 *
 * @param situation the kind of folio and machine
 * @param start the state in which the victim begins
 * @param inPairs whether there are also cases with two interrupting activities in a row
 */
record InterruptedRun(Preset preset, Situation situation, Start start, Activity victim, boolean inPairs)
        implements ExhaustiveRun {
    private static final MmId FIRST_MM = MmId.of(0);

    // The values for LiveRun.compareEvery: compare the states after each step, or leave those comparisons out.
    private static final int EACH_STEP = 1;
    private static final int NEVER = Integer.MAX_VALUE;

    /**
     * A start state is built by writing to the folio, and then applying up to this many activities: its
     * <em>history</em>.
     */
    private static final int MAX_HISTORY_LENGTH = 3;

    /** The kinds that may be the second of two interruptions. They reuse or change what the first freed or mapped. */
    private static final Set<Kind> SECOND_INTERRUPTIONS =
            Set.of(Kind.WRITE, Kind.GUP_WRITE, Kind.SWAP_OUT, Kind.DISCARD);

    private static final Set<Kind> FAULTS =
            Set.of(Kind.READ, Kind.READ_BYPASSING_SWAP_CACHE, Kind.READ_FREEING_SLOT, Kind.WRITE);

    /** The steps of one interleaving, after the set-up. The first {@code window} of them are the victim's alone. */
    private record Case(List<Op> steps, int window) {}

    /**
     * Chooses the runs for a design. All combinations of situation, start state and victim would be too many, so there
     * are two groups:
     *
     * <ol>
     *   <li>Swap faults on a private page, in each combination of tagging, neighbour and device.
     *   <li>Enough further runs that each pair of values occurs in some run (pairwise testing). The values are the
     *       components of the {@link Situation}, the folio's history, and the victim.
     * </ol>
     */
    static List<InterruptedRun> all(Design design) {
        // skipReason() is null if the design supports the machine.
        Predicate<Bounds> applies = bounds -> design.skipReason(bounds) == null;
        List<InterruptedRun> swapFaults = Situation.ofPrivatePages(applies).stream()
                .filter(situation -> savesTags(design, situation))
                .flatMap(situation -> runsIn(situation, design, /* historyLength= */ 1).stream())
                .filter(InterruptedRun::suspendsSwapFault)
                .toList();
        Set<List<Object>> covered = new HashSet<>();
        swapFaults.forEach(run -> covered.addAll(run.pairsFor(design)));

        List<InterruptedRun> candidates = new ArrayList<>();
        for (Situation situation : Situation.covering(applies)) {
            int historyLength = savesTags(design, situation) ? MAX_HISTORY_LENGTH : 1;
            candidates.addAll(runsIn(situation, design, historyLength));
        }
        List<InterruptedRun> runs = new ArrayList<>(swapFaults);
        runs.addAll(Pairs.choose(candidates, run -> run.pairsNotIn(covered, design)));
        return runs;
    }

    /**
     * Whether the design takes part in swap. A design that has only hooks for dynamic tag storage does not, and the
     * folio's history in swap makes no difference to it. To detect that case, this method removes dynamic tag storage
     * from the machine, and asks whether the design still supports it.
     */
    private static boolean savesTags(Design design, Situation situation) {
        return design.skipReason(situation.bounds().withRegions(List.of())) == null;
    }

    /** The pairs of values that this run tests and that are not yet covered. */
    private List<List<Object>> pairsNotIn(Set<List<Object>> covered, Design design) {
        return pairsFor(design).stream().filter(pair -> !covered.contains(pair)).toList();
    }
    /** Whether the victim is a fault on a page that was just swapped out. */
    boolean suspendsSwapFault() {
        return start.history().equals(List.of(Kind.SWAP_OUT)) && FAULTS.contains(victim.kind());
    }

    /** All runs in a situation: one for each start state and each distinct victim that has more than one step. */
    private static List<InterruptedRun> runsIn(Situation situation, Design design, int historyLength) {
        String name = "races-" + Output.lower(situation.memory()).replace('_', '-');
        Preset preset = DesignPresets.fitting(
                new Preset(name, "short interruptions", situation.bounds(), Preset.MORE, Set.of()), design);
        Activities activities = new Activities(preset.bounds());
        List<InterruptedRun> runs = new ArrayList<>();
        for (Start start : situation.starts(preset.bounds(), activities, historyLength)) {
            Set<List<Op>> seenVictimSteps = new HashSet<>();
            for (Activity victim : activities.in(start.state())) {
                // Page 0 of an activity belongs to the folio under test. Any other page belongs to the neighbouring
                // folio.
                if (victim.page() != 0 || duplicatesFirstProcess(victim, start.state())) {
                    continue;
                }
                List<Op> uninterruptedSteps = new ArrayList<>();
                follow(activities.begin(victim, start.state()), start.state(), MOST_STEPS, uninterruptedSteps);
                if (uninterruptedSteps.size() > 1 && seenVictimSteps.add(uninterruptedSteps)) {
                    runs.add(new InterruptedRun(
                            preset, situation, start, victim, getsTwoInterruptions(situation, victim, design)));
                }
            }
        }
        return runs;
    }

    /**
     * Whether a victim also gets two interruptions in a row. That triples the number of cases, so it needs three
     * conditions. The situation is the simplest one ({@code isPlain}). The design is not written in C, where steps are
     * slow. With an asynchronous device, the victim is a swap-out, because only a swap-out has more race windows than
     * with a synchronous device.
     */
    private static boolean getsTwoInterruptions(Situation situation, Activity victim, Design design) {
        return situation.isPlain()
                && design.stepCost() == 1
                && (situation.device() == Device.SYNC || victim.kind() == Kind.SWAP_OUT);
    }

    /**
     * The combinations of values that this run tests; see {@link Situation#pairs}. Each is only compared for equality.
     */
    List<List<Object>> pairs() {
        List<List<Object>> pairs = new ArrayList<>(situation.pairs(List.of(start.history(), victim)));
        if (inPairs) {
            pairs.add(List.of(start.history(), victim, situation.device(), "two interruptions"));
        }
        return pairs;
    }

    /**
     * The pairs to cover for this design. If the design changes core mm, each combination of history and victim must
     * also be tested with each value of the situation that selects a code path in core mm.
     */
    private List<List<Object>> pairsFor(Design design) {
        List<List<Object>> pairs = pairs();
        if (!design.hasOnlyHooks()) {
            situation.paths().forEach(value -> pairs.add(List.of(start.history(), victim, value)));
        }
        return pairs;
    }

    /**
     * Whether the victim belongs to a second process with the same PTEs as the first, and so would test nothing new.
     */
    private static boolean duplicatesFirstProcess(Activity victim, Machine start) {
        return !victim.mm().equals(FIRST_MM)
                && start.mm(victim.mm()).ptes().equals(start.mm(FIRST_MM).ptes());
    }

    /** Computes the cases on the specification alone. Interruptions that take the same steps make one case. */
    private Set<Case> cases() {
        Activities activities = new Activities(preset.bounds());
        Machine start = this.start.state();
        List<Op> uninterruptedSteps = new ArrayList<>();
        follow(activities.begin(victim, start), start, MOST_STEPS, uninterruptedSteps);
        Set<Case> cases = new LinkedHashSet<>();
        for (int window = 1; window < uninterruptedSteps.size(); window++) {
            Machine suspended = follow(activities.begin(victim, start), start, window, new ArrayList<>());
            for (List<Op> interruption : interruptions(activities, suspended, uninterruptedSteps.get(window))) {
                cases.add(caseOf(activities, window, interruption));
            }
        }
        return cases;
    }

    /** Suspends the victim after {@code window} steps, takes the steps of the interruption, and resumes the victim. */
    private Case caseOf(Activities activities, int window, List<Op> interruption) {
        List<Op> steps = new ArrayList<>();
        Goal victimGoal = activities.begin(victim, start.state());
        Machine m = follow(victimGoal, start.state(), window, steps);
        for (Op op : interruption) {
            steps.add(op);
            m = op.step(m).machine();
        }
        follow(victimGoal, m, MOST_STEPS, steps);
        return new Case(steps, window);
    }

    /**
     * The steps of each activity, or pair of activities, that changes the state in which the victim is suspended.
     *
     * @param resumption the victim's next step. An activity that begins with this step only continues the victim, and
     *     is left out
     */
    private Set<List<Op>> interruptions(Activities activities, Machine suspended, Op resumption) {
        Set<List<Op>> interruptions = new LinkedHashSet<>();
        for (Activity first : activities.in(suspended)) {
            List<Op> steps = new ArrayList<>();
            Machine between = follow(activities.begin(first, suspended), suspended, MOST_STEPS, steps);
            if (between.equals(suspended) || steps.get(0).equals(resumption)) {
                continue;
            }
            interruptions.add(steps);
            for (Activity second : activities.in(between)) {
                if (inPairs && SECOND_INTERRUPTIONS.contains(second.kind())) {
                    List<Op> pair = new ArrayList<>(steps);
                    Machine afterSecond = follow(activities.begin(second, between), between, MOST_STEPS, pair);
                    if (!afterSecond.equals(between)) {
                        interruptions.add(pair);
                    }
                }
            }
        }
        return interruptions;
    }

    @Override
    public int expectedSteps() {
        return inPairs ? 2_400 : 1_100;
    }

    /** Takes the steps of each case. A step is skipped if the design's own choices have made it impossible. */
    @Override
    public void run(LiveRun run) {
        // Tag storage that holds no tags can hold ordinary data. The situation says in which frames the cleanup puts
        // data.
        Cleanup cleanup = new Cleanup(run, new KernelGoals(preset.bounds(), run::allows) {
            @Override
            protected List<Integer> framesForData(int blockPages) {
                return situation.tagStorage().framesWithData;
            }
        });
        int previousWindow = 0;
        for (Case interleaving : cases()) {
            // Comparing the states is costly. Cases with the same window share the steps before the window, so only the
            // first of these cases compares after each shared step. The cleanup reads all tags back, and compares only
            // at its end.
            boolean isNewWindow = interleaving.window() > previousWindow;
            run.compareEvery(isNewWindow ? EACH_STEP : NEVER);
            previousWindow = interleaving.window();
            start.steps().forEach(run::takeIfEnabled);
            interleaving.steps().subList(0, interleaving.window()).forEach(run::takeIfEnabled);
            run.compareEvery(EACH_STEP);
            interleaving.steps().stream().skip(interleaving.window()).forEach(run::takeIfEnabled);
            run.compareEvery(NEVER);
            cleanup.appendKeeping(FIRST_MM);
            // The next case needs an empty machine.
            if (run.isOver() || !Cleanup.leftOver(run.machine()).isEmpty()) {
                return;
            }
        }
    }
}
