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
 * Selects the {@link InterruptedRun}s for a design, which is the implementation under test. A run is a combination of a
 * {@link RaceSituation} (the kind of folio and machine), a start state, and a <em>victim</em>: the activity, such as a
 * swap-out, that the run interrupts. All combinations would be too many, so two groups are selected:
 *
 * <ol>
 *   <li>Swap faults on a private page, with and without tags, with each kind of neighbouring folio, and on each kind of
 *       swap device.
 *   <li>Enough further runs that each pair of values occurs in some run (pairwise testing). The values are the
 *       components of the situation, the history of the start state, and the victim. A pair is a list of values, such
 *       as {@code [SHMEM, ASYNC]}, and is only compared for equality.
 * </ol>
 */
record InterruptedRunSelector(Design design) {
    /**
     * A start state is built by writing to the folio, and then applying up to this many activities: its
     * <em>history</em>.
     */
    private static final int MAX_HISTORY_LENGTH = 3;

    List<InterruptedRun> select() {
        // skipReason() is null if the design supports the machine.
        Predicate<Bounds> applies = bounds -> design.skipReason(bounds) == null;
        List<InterruptedRun> swapFaults = RaceSituation.ofPrivatePages(applies).stream()
                .filter(this::takesPartInSwap)
                .flatMap(situation -> runsIn(situation, /* historyLength= */ 1).stream())
                .filter(InterruptedRun::suspendsSwapFault)
                .toList();
        // The second group need not repeat the pairs of values that the first group covers.
        Set<List<Object>> covered = new HashSet<>();
        swapFaults.forEach(run -> covered.addAll(requiredPairs(run)));

        List<InterruptedRun> candidates = new ArrayList<>();
        for (RaceSituation situation : RaceSituation.coveringAllPairs(applies)) {
            int historyLength = takesPartInSwap(situation) ? MAX_HISTORY_LENGTH : 1;
            candidates.addAll(runsIn(situation, historyLength));
        }
        List<InterruptedRun> runs = new ArrayList<>(swapFaults);
        runs.addAll(PairwiseSelection.chooseCovering(candidates, run -> requiredPairsNotIn(covered, run)));
        return runs;
    }

    /**
     * Whether the design has its own code for swap. Some designs only manage dynamic tag storage, so the folio's
     * history in swap makes no difference to them. These designs do not support a machine without regions of dynamic
     * tag storage, and that is how this method recognises them.
     */
    private boolean takesPartInSwap(RaceSituation situation) {
        return design.skipReason(situation.bounds().withRegions(List.of())) == null;
    }

    /** All runs in a situation: one for each start state and each distinct victim that has more than one step. */
    private List<InterruptedRun> runsIn(RaceSituation situation, int historyLength) {
        String name = "races-" + Output.lowerCaseName(situation.memory()).replace('_', '-');
        // Preset.MORE lists all optional groups of operations, and the empty set disables none of them.
        Preset withAllOperations = new Preset(name, "short interruptions", situation.bounds(), Preset.MORE, Set.of());
        // Apply the design's own settings for when tags are saved and zeroed.
        Preset preset = DesignPresets.withProfileOfDesign(withAllOperations, design);
        Activities activities = new Activities(preset.bounds());
        List<InterruptedRun> runs = new ArrayList<>();
        for (Start start : new RaceStartStates(situation, preset.bounds(), activities).list(historyLength)) {
            Set<List<Op>> seenVictimSteps = new HashSet<>();
            for (Activity victim : activities.candidatesIn(start.state())) {
                // Page 0 belongs to the folio under test.
                boolean isOnNeighbour = victim.page() != 0;
                if (isOnNeighbour || duplicatesFirstProcess(victim, start.state())) {
                    continue;
                }
                List<Op> uninterruptedSteps = new ArrayList<>();
                simulate(
                        activities.begin(victim, start.state()), start.state(), MAX_ACTIVITY_STEPS, uninterruptedSteps);
                boolean hasRaceWindow = uninterruptedSteps.size() > 1;
                // Two victims with the same steps would give the same run, so only the first is added.
                if (hasRaceWindow && seenVictimSteps.add(uninterruptedSteps)) {
                    runs.add(new InterruptedRun(
                            preset, situation, start, victim, getsTwoInterruptions(situation, victim)));
                }
            }
        }
        return runs;
    }

    /**
     * Whether a victim also gets two interruptions in a row. That triples the number of cases, so it is done only for
     * the simplest situation, and only for a design whose steps are fast.
     */
    private boolean getsTwoInterruptions(RaceSituation situation, Activity victim) {
        // A design written in C has a higher step cost.
        boolean hasFastSteps = design.stepCost() == 1;
        // An asynchronous device adds race windows only to a swap-out. For any other victim, it would repeat the cases
        // of the synchronous device.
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
     * The pairs that a run contributes for this design. A design may change core mm, the generic memory management
     * code. Then each combination of history and victim must also be tested with each value of the situation that
     * selects a code path in core mm.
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
