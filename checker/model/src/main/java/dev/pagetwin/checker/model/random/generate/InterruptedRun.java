package dev.pagetwin.checker.model.random.generate;

import static dev.pagetwin.checker.model.random.generate.Activities.MOST_STEPS;
import static dev.pagetwin.checker.model.random.generate.Activities.follow;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.random.generate.Activities.Activity;
import dev.pagetwin.checker.model.random.generate.Activities.Kind;
import dev.pagetwin.checker.model.random.generate.Situation.Start;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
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
 * <p>An activity is a whole action of several steps, such as a swap-out: see {@link Activities}. The interrupted one is
 * the <em>victim</em>. The state between two of its steps is a <em>race window</em>. For each window and each other
 * activity there is one case:
 *
 * <ol>
 *   <li>Take the steps from an empty machine to the start state.
 *   <li>Take the victim's steps up to the window.
 *   <li>Take all steps of the other activity, and perhaps of a second one.
 *   <li>Let the victim finish.
 *   <li>Read back and free everything, so that the next case can follow in the same run.
 * </ol>
 *
 * @param situation the kind of folio and machine
 * @param start the state in which the victim begins
 * @param inPairs whether there are also cases with two interrupting activities in a row
 */
record InterruptedRun(Preset preset, Situation situation, Start start, Activity victim, boolean inPairs)
        implements ExhaustiveRun {
    private static final MmId FIRST_MM = MmId.of(0);

    /** A start state lies up to so many activities from a folio that was just written. */
    private static final int MAX_HISTORY_LENGTH = 3;

    /** The kinds that may be the second of two interruptions. They reuse or change what the first freed or mapped. */
    private static final Set<Kind> SECOND_INTERRUPTIONS = Set.of(Kind.WRITE, Kind.GUP_WRITE, Kind.SWAP_OUT, Kind.DISCARD);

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
     *   <li>Enough further runs that each pair of values occurs in some run (pairwise testing). The values are those of
     *       the {@link Situation}, the folio's history, and the victim.
     * </ol>
     */
    static List<InterruptedRun> all(Design design) {
        Predicate<Bounds> applies = bounds -> design.skipReason(bounds) == null;
        List<InterruptedRun> swapFaults = Situation.ofPrivatePages(applies).stream()
                .filter(dimensions -> savesTags(design, dimensions))
                .flatMap(dimensions -> runsIn(dimensions, design, /* historyLength= */ 1).stream())
                .filter(InterruptedRun::suspendsSwapFault)
                .toList();
        Set<List<Object>> covered = new HashSet<>();
        swapFaults.forEach(run -> covered.addAll(run.pairsFor(design)));

        List<InterruptedRun> candidates = Situation.covering(applies).stream()
                .flatMap(dimensions -> runsIn(dimensions, design, savesTags(design, dimensions) ? MAX_HISTORY_LENGTH : 1).stream())
                .toList();
        List<InterruptedRun> runs = new ArrayList<>(swapFaults);
        runs.addAll(Pairs.choose(
                candidates,
                run -> run.pairsFor(design).stream()
                        .filter(pair -> !covered.contains(pair))
                        .toList()));
        return runs;
    }

    /**
     * Whether the design takes part in swap. One that has only hooks for tag storage does not, and cannot run without
     * it. The folio's history in swap makes no difference to such a design.
     */
    private static boolean savesTags(Design design, Situation dimensions) {
        return design.skipReason(dimensions.bounds().withRegions(List.of())) == null;
    }

    /** Whether the victim is a fault on a page that was just swapped out. */
    boolean suspendsSwapFault() {
        return start.history().equals(List.of(Kind.SWAP_OUT)) && FAULTS.contains(victim.kind());
    }

    /** All runs in a situation: one for each start state and each distinct victim that has more than one step. */
    private static List<InterruptedRun> runsIn(Situation dimensions, Design design, int historyLength) {
        String name = "races-" + Output.lower(dimensions.memory()).replace('_', '-');
        Preset preset = DesignPresets.fitting(
                new Preset(name, "short interruptions", dimensions.bounds(), Preset.MORE, Set.of()), design);
        Activities activities = new Activities(preset.bounds());
        List<InterruptedRun> runs = new ArrayList<>();
        for (Start start : dimensions.starts(preset.bounds(), activities, historyLength)) {
            Set<List<Op>> seenVictimSteps = new HashSet<>();
            for (Activity victim : activities.in(start.state())) {
                List<Op> uninterruptedSteps = new ArrayList<>();
                if (victim.page() == 0 && !duplicatesFirstProcess(victim, start.state())) {
                    follow(activities.begin(victim, start.state()), start.state(), MOST_STEPS, uninterruptedSteps);
                }
                if (uninterruptedSteps.size() > 1 && seenVictimSteps.add(uninterruptedSteps)) {
                    runs.add(new InterruptedRun(preset, dimensions, start, victim, getsTwoInterruptions(dimensions, victim, design)));
                }
            }
        }
        return runs;
    }

    /**
     * Whether a victim also gets two interruptions in a row. That triples the cases, so only the plainest situation
     * gets them, and no design written in C, whose steps are slow. An asynchronous device adds race windows only to a
     * swap-out, so its other victims need none.
     */
    private static boolean getsTwoInterruptions(Situation dimensions, Activity victim, Design design) {
        return dimensions.isPlain()
                && design.stepCost() == 1
                && (dimensions.device() == Device.SYNC || victim.kind() == Kind.SWAP_OUT);
    }

    /** The pairs of values that this run tests. */
    List<List<Object>> pairs() {
        List<List<Object>> pairs = new ArrayList<>(situation.pairs(List.of(start.history(), victim)));
        if (inPairs) {
            pairs.add(List.of(start.history(), victim, situation.device(), "two interruptions"));
        }
        return pairs;
    }

    /**
     * The pairs to cover for this design. If it changes core mm, each combination of history and victim must also meet
     * each value that selects a code path there.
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
                List<Op> steps = new ArrayList<>();
                Goal goal = activities.begin(victim, start);
                Machine m = follow(goal, start, window, steps);
                for (Op op : interruption) {
                    steps.add(op);
                    m = op.step(m).machine();
                }
                follow(goal, m, MOST_STEPS, steps);
                cases.add(new Case(steps, window));
            }
        }
        return cases;
    }

    /**
     * The steps of each activity, or pair of activities, that changes the state in which the victim is suspended.
     *
     * @param resumption the victim's next step. An activity that begins with it is no interruption, and is left out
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
        Cleanup cleanup = new Cleanup(run, new KernelGoals(preset.bounds(), run::allows) {
            @Override
            protected List<Integer> framesForData(int blockPages) {
                return situation.tagStorage().framesWithData;
            }
        });
        int windowsChecked = 0;
        for (Case interleaving : cases()) {
            // Cases with the same window share the steps before it, so only the first compares the states after each of
            // those. The cleanup reads all tags back, and compares only at its end.
            run.compareEvery(interleaving.window() > windowsChecked ? 1 : Integer.MAX_VALUE);
            windowsChecked = interleaving.window();
            start.steps().forEach(run::takeIfEnabled);
            interleaving.steps().subList(0, interleaving.window()).forEach(run::takeIfEnabled);
            run.compareEvery(1);
            interleaving.steps().stream().skip(interleaving.window()).forEach(run::takeIfEnabled);
            run.compareEvery(Integer.MAX_VALUE);
            cleanup.appendKeeping(FIRST_MM);
            if (run.isOver() || !Cleanup.leftOver(run.machine()).isEmpty()) {
                return;
            }
        }
    }
}
