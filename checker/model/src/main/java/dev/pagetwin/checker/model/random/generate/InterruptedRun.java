package dev.pagetwin.checker.model.random.generate;

import static dev.pagetwin.checker.model.random.generate.Activities.MOST_STEPS;
import static dev.pagetwin.checker.model.random.generate.Activities.follow;

import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.random.generate.Activities.Activity;
import dev.pagetwin.checker.model.random.generate.Activities.Kind;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Goal;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.ending.RunEnding;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * A run that tries every short interruption of one activity on one folio, as CHESS does with a bound of one preemption. A race window
 * is the state between two steps of the activity. An interruption is one other whole activity, or two. Random steps hit such a
 * sequence only by luck.
 *
 * <p>Each case starts from an empty machine and frees everything again, so one run holds them all.
 *
 * @param setUp the steps from boot to the start state
 * @param inPairs whether two activities in a row interrupt too
 */
record InterruptedRun(Preset preset, List<Op> setUp, Activity victim, boolean inPairs) implements ExhaustiveRun {
    private static final MmId FIRST = MmId.of(0);

    /** A start state lies so many of these activities from a page that was just written. */
    private static final int SET_UP_DEPTH = 3;

    private static final List<Kind> SET_UPS = List.of(Kind.READ, Kind.FORK, Kind.SWAP_OUT);

    /** The second of two interruptions reuses or changes what the first has freed or mapped. */
    private static final Set<Kind> SECOND = Set.of(Kind.WRITE, Kind.GUP_WRITE, Kind.SWAP_OUT, Kind.DISCARD);

    /** The steps of one interleaving, after the set-up. The first {@code window} of them are the victim's alone. */
    private record Case(List<Op> steps, int window) {}

    /** The runs for a design: one for each machine that applies, each start state and each activity with a race window. */
    static List<InterruptedRun> all(Design design) {
        List<InterruptedRun> runs = new ArrayList<>();
        Bounds small = new Bounds(2, 2, 3, 2, 1, 16, 2, Activities.SYNC_DEVICE);
        addRuns(runs, design, "private", small, victim -> true);
        addRuns(runs, design, "async", small.withProfile(Activities.ASYNC_DEVICE), victim -> victim == Kind.SWAP_OUT);
        addRuns(runs, design, "shmem", small.withOffsets(1), victim -> false);
        addRuns(runs, design, "folio", small.withPages(6).withSizes(2, 4, 4).withOrder(1), victim -> false);
        // The other page can take over a slot or a frame that has just been freed.
        addRuns(runs, design, "two-pages", small.withSizes(1, 4, 2), victim -> false);
        if (!design.isStore()) {
            Bounds storage = small.withPages(6).withRegions(List.of(new Region(0, 4, 4, 2, 1, 2)));
            addRuns(runs, design, "tag-storage", storage, victim -> false);
        }
        return runs;
    }

    /** @param inPairs the victims that two activities interrupt. A step of C costs too much for that */
    private static void addRuns(
            List<InterruptedRun> runs, Design design, String name, Bounds bounds, Predicate<Kind> inPairs) {
        if (design.skipReason(bounds) != null) {
            return;
        }
        Preset preset = DesignPresets.fitting(
                new Preset("races-" + name, "short interruptions", bounds, Preset.MORE, Set.of()), design);
        Activities activities = new Activities(preset.bounds());
        startStates(preset.bounds(), activities).forEach((start, setUp) -> {
            Set<List<Op>> known = new HashSet<>();
            for (Activity victim : activities.in(start)) {
                List<Op> alone = new ArrayList<>();
                follow(activities.begin(victim, start), start, MOST_STEPS, alone);
                if (alone.size() > 1 && known.add(alone) && !isMirrored(victim, start)) {
                    runs.add(new InterruptedRun(
                            preset, setUp, victim, design.stepCost() == 1 && inPairs.test(victim.kind())));
                }
            }
        });
    }

    /** Whether the first process does the same in this state, since it has the same page table as the victim's. */
    private static boolean isMirrored(Activity victim, Machine start) {
        return !victim.mm().equals(FIRST)
                && start.mm(victim.mm()).ptes().equals(start.mm(FIRST).ptes());
    }

    /** The states that a few activities reach, with the steps to each. */
    private static Map<Machine, List<Op>> startStates(Bounds bounds, Activities activities) {
        // Tag storage is reserved when mprotect enables tags.
        boolean mte = bounds.regions().isEmpty();
        List<Op> written = new ArrayList<>(List.of(activities.mmap(FIRST, mte)));
        Machine m = written.get(0).step(Machine.boot(bounds)).machine();
        for (int page = (1 << bounds.order()) - 1; page < bounds.vas() / 2; page++) {
            m = follow(activities.write(FIRST, Va.of(page)), m, MOST_STEPS, written);
        }
        Map<Machine, List<Op>> states = new LinkedHashMap<>(Map.of(m, written));
        for (int depth = 0; depth < SET_UP_DEPTH; depth++) {
            new LinkedHashMap<>(states).forEach((state, steps) -> {
                for (Kind kind : SET_UPS) {
                    List<Op> longer = new ArrayList<>(steps);
                    states.putIfAbsent(
                            follow(activities.begin(new Activity(kind, FIRST), state), state, MOST_STEPS, longer),
                            longer);
                }
            });
        }
        return states;
    }

    /** Plans on the specification. Interruptions that take the same steps are one case. */
    private Set<Case> cases() {
        Activities activities = new Activities(preset.bounds());
        Machine start = Machine.boot(preset.bounds());
        for (Op op : setUp) {
            start = op.step(start).machine();
        }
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
        return inPairs ? 1_200 : 450;
    }

    /** A step that a design's choices have made impossible is left out. */
    @Override
    public void run(LiveRun run) {
        RunEnding ending = RunEnding.of(run);
        int windowsChecked = 0;
        for (Case interleaving : cases()) {
            // The steps up to a window get every check once. The ending reads all tags back, and compares at its end.
            run.compareEvery(interleaving.window() > windowsChecked ? 1 : Integer.MAX_VALUE);
            windowsChecked = interleaving.window();
            setUp.forEach(run::takeIfEnabled);
            interleaving.steps().subList(0, interleaving.window()).forEach(run::takeIfEnabled);
            run.compareEvery(1);
            interleaving.steps().stream().skip(interleaving.window()).forEach(run::takeIfEnabled);
            run.compareEvery(Integer.MAX_VALUE);
            ending.appendKeeping(FIRST);
            if (run.isOver() || !RunEnding.leftOver(run.machine()).isEmpty()) {
                return;
            }
        }
    }
}
