package dev.pagetwin.checker.model.random.generate;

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

/**
 * Selects the {@link InterruptedRun}s for a design, since all would take too long: the swap faults on a private page,
 * and then enough others that each pair of parameter values occurs. The parameters are the situation, the folio's
 * history of activities, and the victim.
 */
record InterruptedRunSelector(Design design) {
    private static final int MAX_HISTORY_LENGTH = 3;

    /** A history of one activity is enough to swap the folio out, and gives far fewer runs. */
    private static final int SHORT_HISTORY_LENGTH = 1;

    /** A design written in C has a higher one. */
    private static final int STEP_COST_OF_REFERENCE = 1;

    List<InterruptedRun> select() {
        List<InterruptedRun> runs = new ArrayList<>(swapFaultRuns());
        Set<List<Object>> covered = new HashSet<>();
        runs.forEach(run -> covered.addAll(combinationsThatCount(run)));

        runs.addAll(PairwiseSelection.chooseCovering(candidateRuns(), run -> newCombinationsOf(run, covered)));
        return runs;
    }

    private List<InterruptedRun> swapFaultRuns() {
        return RaceSituation.ofPrivatePages(this::designSupports).stream()
                .filter(situation -> !designNeedsDynamicTagStorage(situation))
                .flatMap(situation -> allRunsIn(situation, SHORT_HISTORY_LENGTH).stream())
                .filter(InterruptedRun::interruptsSwapFault)
                .toList();
    }

    private List<InterruptedRun> candidateRuns() {
        List<InterruptedRun> candidates = new ArrayList<>();
        for (RaceSituation situation : RaceSituation.coveringAllPairs(this::designSupports)) {
            int maxHistoryLength = designNeedsDynamicTagStorage(situation) ? SHORT_HISTORY_LENGTH : MAX_HISTORY_LENGTH;
            candidates.addAll(allRunsIn(situation, maxHistoryLength));
        }
        return candidates;
    }

    private List<List<Object>> newCombinationsOf(InterruptedRun run, Set<List<Object>> covered) {
        return combinationsThatCount(run).stream()
                .filter(combination -> !covered.contains(combination))
                .toList();
    }

    /** For a design that also changes core mm, the paths through that code count too. */
    private List<List<Object>> combinationsThatCount(InterruptedRun run) {
        List<List<Object>> combinations = new ArrayList<>(run.testedCombinations());
        if (!design.hasOnlyArchHooks()) {
            combinations.addAll(run.testedCodePaths());
        }
        return combinations;
    }

    private boolean designSupports(Bounds machine) {
        return design.skipReason(machine) == null;
    }

    /** Such a design only manages tag storage. It has no swap code, and so needs fewer runs. */
    private boolean designNeedsDynamicTagStorage(RaceSituation situation) {
        Bounds withoutDynamicTagStorage = situation.bounds().withRegions(List.of());
        return !designSupports(withoutDynamicTagStorage);
    }

    private List<InterruptedRun> allRunsIn(RaceSituation situation, int maxHistoryLength) {
        Preset preset = presetOf(situation);
        Activities activities = new Activities(preset.bounds());
        List<InterruptedRun> runs = new ArrayList<>();
        for (Start start : new RaceStartStates(situation, preset.bounds(), activities).list(maxHistoryLength)) {
            for (Activity victim : victimsIn(start.state(), activities)) {
                runs.add(new InterruptedRun(preset, situation, start, victim, getsTwoInterruptions(situation, victim)));
            }
        }
        return runs;
    }

    private Preset presetOf(RaceSituation situation) {
        String name = "races-" + Output.lowerCaseName(situation.memory()).replace('_', '-');
        Preset withAllOperations = Preset.withAllOperations(name, "short interruptions", situation.bounds());
        return DesignPresets.withProfileOfDesign(withAllOperations, design);
    }

    /** Only the first of several activities with the same steps counts. */
    private static List<Activity> victimsIn(Machine state, Activities activities) {
        List<Activity> victims = new ArrayList<>();
        Set<List<Op>> seenSteps = new HashSet<>();
        for (Activity activity : activities.candidatesIn(state)) {
            // The folio under test lies at the end of the mapping. Any other folio is only its neighbour.
            boolean isOnNeighbour = activity.pageFromEnd() != 0;
            if (isOnNeighbour || duplicatesFirstProcess(activity, state)) {
                continue;
            }
            List<Op> steps = activities.simulateActivity(activity, state).steps();
            boolean canBeInterrupted = steps.size() > 1;
            if (canBeInterrupted && seenSteps.add(steps)) {
                victims.add(activity);
            }
        }
        return victims;
    }

    /** Whether the activity belongs to a second process with the same PTEs as the first, and so tests nothing new. */
    private static boolean duplicatesFirstProcess(Activity activity, Machine state) {
        return !activity.mm().equals(InterruptedRun.FIRST_MM)
                && state.mm(activity.mm())
                        .ptes()
                        .equals(state.mm(InterruptedRun.FIRST_MM).ptes());
    }

    /** Two interruptions make a run much longer, so they are only for the simplest situation and a fast design. */
    private boolean getsTwoInterruptions(RaceSituation situation, Activity victim) {
        boolean hasFastSteps = design.stepCost() == STEP_COST_OF_REFERENCE;
        // To save time, the only such victim on an asynchronous device is the swap-out, which has more steps there.
        boolean repeatsRunOnSyncDevice = situation.device() != Device.SYNC && victim.kind() != Kind.SWAP_OUT;
        return situation.isPlain() && hasFastSteps && !repeatsRunOnSyncDevice;
    }
}
