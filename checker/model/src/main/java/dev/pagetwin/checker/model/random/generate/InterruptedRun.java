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
 * A run that tries every short interruption of one activity on one folio, as CHESS does with a bound of one preemption.
 * A race window is the state between two steps of the activity. An interruption is one other whole activity, or two.
 * Random steps hit such a sequence only by luck.
 *
 * <p>Each case starts from an empty machine and frees everything again, so one run holds them all.
 *
 * @param inPairs whether two activities in a row interrupt too
 */
record InterruptedRun(Preset preset, Situation situation, Start start, Activity victim, boolean inPairs)
        implements ExhaustiveRun {
    private static final MmId FIRST = MmId.of(0);

    /** A start state lies up to so many activities from a folio that was just written. */
    private static final int HISTORY = 3;

    /** The second of two interruptions reuses or changes what the first has freed or mapped. */
    private static final Set<Kind> SECOND = Set.of(Kind.WRITE, Kind.GUP_WRITE, Kind.SWAP_OUT, Kind.DISCARD);

    private static final Set<Kind> FAULTS =
            Set.of(Kind.READ, Kind.READ_BYPASSING_SWAP_CACHE, Kind.READ_FREEING_SLOT, Kind.WRITE);

    /** The steps of one interleaving, after the set-up. The first {@code window} of them are the victim's alone. */
    private record Case(List<Op> steps, int window) {}

    /**
     * The runs for a design. They have each pair of values of the {@link Situation}, and of two further dimensions: the
     * history of the folio, and the victim, an activity that has a race window. A swap fault also meets each
     * combination of tagging, neighbour and device.
     */
    static List<InterruptedRun> all(Design design) {
        Predicate<Bounds> applies = bounds -> design.skipReason(bounds) == null;
        List<InterruptedRun> swapFaults = Situation.ofPrivatePages(applies).stream()
                .filter(row -> savesTags(design, row))
                .flatMap(row -> in(row, design, /* historyLength= */ 1).stream())
                .filter(InterruptedRun::suspendsSwapFault)
                .toList();
        Set<List<Object>> covered = new HashSet<>();
        swapFaults.forEach(run -> covered.addAll(run.pairsFor(design)));

        List<InterruptedRun> candidates = Situation.covering(applies).stream()
                .flatMap(row -> in(row, design, savesTags(design, row) ? HISTORY : 1).stream())
                .toList();
        List<InterruptedRun> runs = new ArrayList<>(swapFaults);
        runs.addAll(Pairs.choose(
                candidates,
                run -> run.pairsFor(design).stream()
                        .filter(pair -> !covered.contains(pair))
                        .toList()));
        return runs;
    }

    /** A design that has only hooks for tag storage cannot see what a page has done in swap. */
    private static boolean savesTags(Design design, Situation row) {
        return design.skipReason(row.bounds().withRegions(List.of())) == null;
    }

    boolean suspendsSwapFault() {
        return start.history().equals(List.of(Kind.SWAP_OUT)) && FAULTS.contains(victim.kind());
    }

    private static List<InterruptedRun> in(Situation row, Design design, int historyLength) {
        String name = "races-" + Output.lower(row.memory()).replace('_', '-');
        Preset preset = DesignPresets.fitting(
                new Preset(name, "short interruptions", row.bounds(), Preset.MORE, Set.of()), design);
        Activities activities = new Activities(preset.bounds());
        List<InterruptedRun> runs = new ArrayList<>();
        for (Start start : row.starts(preset.bounds(), activities, historyLength)) {
            Set<List<Op>> known = new HashSet<>();
            for (Activity victim : activities.in(start.state())) {
                List<Op> alone = new ArrayList<>();
                if (victim.page() == 0 && !isMirrored(victim, start.state())) {
                    follow(activities.begin(victim, start.state()), start.state(), MOST_STEPS, alone);
                }
                if (alone.size() > 1 && known.add(alone)) {
                    runs.add(new InterruptedRun(preset, row, start, victim, getsTwoInterruptions(row, victim, design)));
                }
            }
        }
        return runs;
    }

    /**
     * Two make three times as many cases. A step of C costs too much for that, and an asynchronous device adds windows
     * only to a swap-out.
     */
    private static boolean getsTwoInterruptions(Situation row, Activity victim, Design design) {
        return row.isPlain()
                && design.stepCost() == 1
                && (row.device() == Device.SYNC || victim.kind() == Kind.SWAP_OUT);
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
     * For a change to core mm, the history and the victim together also count as one value, with those that change its
     * steps.
     */
    private List<List<Object>> pairsFor(Design design) {
        List<List<Object>> pairs = pairs();
        if (!design.hasOnlyHooks()) {
            situation.paths().forEach(value -> pairs.add(List.of(start.history(), victim, value)));
        }
        return pairs;
    }

    /** Whether the first process does the same in this state, since it has the same page table as the victim's. */
    private static boolean isMirrored(Activity victim, Machine start) {
        return !victim.mm().equals(FIRST)
                && start.mm(victim.mm()).ptes().equals(start.mm(FIRST).ptes());
    }

    /** Plans on the specification. Interruptions that take the same steps are one case. */
    private Set<Case> cases() {
        Activities activities = new Activities(preset.bounds());
        Machine start = this.start.state();
        List<Op> alone = new ArrayList<>();
        follow(activities.begin(victim, start), start, MOST_STEPS, alone);
        Set<Case> cases = new LinkedHashSet<>();
        for (int window = 1; window < alone.size(); window++) {
            Machine suspended = follow(activities.begin(victim, start), start, window, new ArrayList<>());
            for (List<Op> interruption : interruptions(activities, suspended, alone.get(window))) {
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

    /** @param resumption the victim's next step, with which no interruption begins */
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
                List<Op> pair = new ArrayList<>(steps);
                if (inPairs
                        && SECOND.contains(second.kind())
                        && !follow(activities.begin(second, between), between, MOST_STEPS, pair)
                                .equals(between)) {
                    interruptions.add(pair);
                }
            }
        }
        return interruptions;
    }

    @Override
    public int expectedSteps() {
        return inPairs ? 2_400 : 1_100;
    }

    /** A step that a design's choices have made impossible is left out. */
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
            // The steps up to a window get every check once. The cleanup reads all tags back, and compares at its end.
            run.compareEvery(interleaving.window() > windowsChecked ? 1 : Integer.MAX_VALUE);
            windowsChecked = interleaving.window();
            start.steps().forEach(run::takeIfEnabled);
            interleaving.steps().subList(0, interleaving.window()).forEach(run::takeIfEnabled);
            run.compareEvery(1);
            interleaving.steps().stream().skip(interleaving.window()).forEach(run::takeIfEnabled);
            run.compareEvery(Integer.MAX_VALUE);
            cleanup.appendKeeping(FIRST);
            if (run.isOver() || !Cleanup.leftOver(run.machine()).isEmpty()) {
                return;
            }
        }
    }
}
