package dev.pagetwin.checker.model.random.generate;

import static dev.pagetwin.checker.model.random.generate.Activities.MAX_ACTIVITY_STEPS;
import static dev.pagetwin.checker.model.random.generate.Activities.simulate;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.random.generate.Activities.Activity;
import dev.pagetwin.checker.model.random.generate.Activities.Kind;
import dev.pagetwin.checker.model.random.generate.RaceStartStates.Start;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile.Device;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Selects the race tests ({@link InterruptedRun}s) for a <em>design</em>, which is the implementation under test. Each
 * run interrupts one activity of several steps, such as a swap-out, with other activities. A run has these parameters:
 *
 * <ul>
 *   <li>The <em>situation</em>: the kind of folio and machine, such as a shmem page and an asynchronous swap device.
 *   <li>The <em>history</em>: the activities that the folio goes through between its first write and the race. They
 *       lead to the run's start state.
 *   <li>The <em>victim</em>: the activity that is interrupted.
 * </ul>
 *
 * <p>All combinations would be too many, so two groups are selected:
 *
 * <ol>
 *   <li>Swap faults on a private page, with and without tags, with each kind of neighbouring folio, and on each kind of
 *       swap device.
 *   <li>Enough further runs that each pair of parameter values occurs in some run (pairwise testing). A pair is stored
 *       as a list, such as {@code [SHMEM, ASYNC]}.
 * </ol>
 */
record InterruptedRunSelector(Design design) {
    /** The most activities in a history. */
    private static final int MAX_HISTORY_LENGTH = 3;

    List<InterruptedRun> select() {
        // skipReason() is null if the design supports the machine.
        Predicate<Bounds> isSupported = bounds -> design.skipReason(bounds) == null;
        List<InterruptedRun> swapFaults = RaceSituation.ofPrivatePages(isSupported).stream()
                .filter(this::takesPartInSwap)
                .flatMap(situation -> runsIn(situation, /* historyLength= */ 1).stream())
                .filter(InterruptedRun::suspendsSwapFault)
                .toList();
        // The second group need not repeat the pairs of values that the first group covers.
        Set<List<Object>> covered = new HashSet<>();
        swapFaults.forEach(run -> covered.addAll(requiredPairs(run)));

        List<InterruptedRun> candidates = new ArrayList<>();
        for (RaceSituation situation : RaceSituation.coveringAllPairs(isSupported)) {
            int historyLength = takesPartInSwap(situation) ? MAX_HISTORY_LENGTH : 1;
            candidates.addAll(runsIn(situation, historyLength));
        }
        List<InterruptedRun> runs = new ArrayList<>(swapFaults);
        runs.addAll(PairwiseSelection.chooseCovering(candidates, run -> requiredPairsNotIn(covered, run)));
        return runs;
    }

    /**
     * Whether the design has its own code for swap. Some designs have none, and only manage dynamic tag storage (memory
     * for tags that is reserved on demand). Such a design refuses a machine without dynamic tag storage, and that
     * is how this method recognises it.
     */
    private boolean takesPartInSwap(RaceSituation situation) {
        Bounds withoutDynamicTagStorage = situation.bounds().withRegions(List.of());
        return design.skipReason(withoutDynamicTagStorage) == null;
    }

    /** All runs in a situation: one for each start state and each distinct victim that has more than one step. */
    private List<InterruptedRun> runsIn(RaceSituation situation, int historyLength) {
        String name = "races-" + Output.lowerCaseName(situation.memory()).replace('_', '-');
        // Preset.MORE lists all optional groups of operations. No operation is frozen, which means disabled.
        Preset withAllOperations =
                new Preset(name, "short interruptions", situation.bounds(), Preset.MORE, /* frozen= */ Set.of());
        // Apply the design's own settings for when tags are saved and zeroed.
        Preset preset = DesignPresets.withProfileOfDesign(withAllOperations, design);
        Activities activities = new Activities(preset.bounds());
        List<InterruptedRun> runs = new ArrayList<>();
        for (Start start : new RaceStartStates(situation, preset.bounds(), activities).list(historyLength)) {
            Set<List<Op>> seenVictimSteps = new HashSet<>();
            for (Activity victim : activities.candidatesIn(start.state())) {
                // The victim must work on the folio under test, which has page 0, and not on a neighbouring folio.
                boolean isOnNeighbour = victim.page() != 0;
                if (isOnNeighbour || duplicatesFirstProcess(victim, start.state())) {
                    continue;
                }
                // simulate() takes the victim's steps on the specification, and adds them to the list.
                List<Op> uninterruptedSteps = new ArrayList<>();
                simulate(
                        activities.begin(victim, start.state()), start.state(), MAX_ACTIVITY_STEPS, uninterruptedSteps);
                boolean canBeInterrupted = uninterruptedSteps.size() > 1;
                // Two victims with the same steps would give the same run, so only the first is added.
                if (canBeInterrupted && seenVictimSteps.add(uninterruptedSteps)) {
                    runs.add(new InterruptedRun(
                            preset, situation, start, victim, getsTwoInterruptions(situation, victim)));
                }
            }
        }
        return runs;
    }

    /**
     * Whether a victim also gets two interruptions in a row. That makes the run three times as long, so it is done only
     * for the simplest situation, and only for a design whose steps are fast.
     */
    private boolean getsTwoInterruptions(RaceSituation situation, Activity victim) {
        // stepCost() is 1 for a design as fast as the built-in implementation, and higher for a design written in C.
        boolean hasFastSteps = design.stepCost() == 1;
        // An asynchronous device adds steps only to a swap-out. For any other victim, a run with that device would only
        // repeat the run with the synchronous device.
        boolean addsNewCases = situation.device() == Device.SYNC || victim.kind() == Kind.SWAP_OUT;
        return situation.isPlain() && hasFastSteps && addsNewCases;
    }

    /**
     * Whether the victim belongs to a second process with the same PTEs as the first, and so would test nothing new.
     */
    private static boolean duplicatesFirstProcess(Activity victim, Machine start) {
        return !victim.mm().equals(InterruptedRun.FIRST_MM)
                && start.mm(victim.mm())
                        .ptes()
                        .equals(start.mm(InterruptedRun.FIRST_MM).ptes());
    }

    /**
     * The pairs that a run covers, and that this design must be tested with.
     *
     * <p>Some designs only supply hooks, like {@code arch_swap_restore()}. Others also change the generic mm code, and
     * need more tests. For those designs the list also has triples: a history, a victim, and a property of the
     * situation that selects a path through the generic code, such as shmem.
     */
    private List<List<Object>> requiredPairs(InterruptedRun run) {
        List<List<Object>> pairs = run.testedPairs();
        if (!design.hasOnlyHooks()) {
            for (Object value : run.situation().valuesThatSelectCodePaths()) {
                pairs.add(List.of(run.start().history(), run.victim(), value));
            }
        }
        return pairs;
    }

    private List<List<Object>> requiredPairsNotIn(Set<List<Object>> covered, InterruptedRun run) {
        return requiredPairs(run).stream()
                .filter(pair -> !covered.contains(pair))
                .toList();
    }
}
