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
 * <p>Running every possible test would take too long. So the selection begins with tests of swap faults on a private
 * page. Then it adds enough others that each pair of parameter values occurs in some test (pairwise testing). A
 * <em>combination</em> is such a pair, or sometimes a longer list of values, such as {@code [SHMEM, ASYNC]}.
 */
record InterruptedRunSelector(Design design) {
    /** The most activities in a history. */
    private static final int MAX_HISTORY_LENGTH = 3;

    /** A history of one activity is enough to swap the folio out, and gives far fewer runs. */
    private static final int SHORT_HISTORY_LENGTH = 1;

    /** The {@link Design#stepCost} of the built-in implementation. A design written in C has a higher one. */
    private static final int STEP_COST_OF_REFERENCE = 1;

    List<InterruptedRun> select() {
        List<InterruptedRun> runs = new ArrayList<>(swapFaultRuns());
        Set<List<Object>> covered = new HashSet<>();
        runs.forEach(run -> covered.addAll(combinationsThatCount(run)));

        // Add a few more runs, which together cover the remaining combinations.
        runs.addAll(PairwiseSelection.chooseCovering(candidateRuns(), run -> newCombinationsOf(run, covered)));
        return runs;
    }

    /** Swap faults on a private page: with and without tags, with each kind of neighbouring folio and swap device. */
    private List<InterruptedRun> swapFaultRuns() {
        return RaceSituation.ofPrivatePages(this::designSupports).stream()
                .filter(situation -> !designNeedsDynamicTagStorage(situation))
                .flatMap(situation -> allRunsIn(situation, SHORT_HISTORY_LENGTH).stream())
                .filter(InterruptedRun::interruptsSwapFault)
                .toList();
    }

    /** The runs from which pairwise testing chooses. */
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

    /**
     * Some designs only supply hooks, like {@code arch_swap_restore()}. Others also change the generic mm code, so for
     * them the paths through that code count too.
     */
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

    /**
     * Whether the design would refuse the situation's machine without dynamic tag storage (memory for tags that is
     * reserved on demand). Such a design only manages that storage. It has no swap code, and so needs fewer runs.
     */
    private boolean designNeedsDynamicTagStorage(RaceSituation situation) {
        Bounds withoutDynamicTagStorage = situation.bounds().withRegions(List.of());
        return !designSupports(withoutDynamicTagStorage);
    }

    /** One run for each start state and each victim in that state. */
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

    /** The situation's machine, with all operations and the design's settings for when tags are saved and zeroed. */
    private Preset presetOf(RaceSituation situation) {
        String name = "races-" + Output.lowerCaseName(situation.memory()).replace('_', '-');
        Preset withAllOperations = new Preset(
                name, "short interruptions", situation.bounds(), Preset.OPTIONAL_PATHS, /* disabled= */ Set.of());
        return DesignPresets.withProfileOfDesign(withAllOperations, design);
    }

    /** The activities that are worth interrupting in a state. Of several with the same steps, only the first counts. */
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

    /**
     * Whether a victim also gets two interruptions in a row. That makes the run much longer, so it is done only
     * for the simplest situation, and only for a design whose steps are fast.
     */
    private boolean getsTwoInterruptions(RaceSituation situation, Activity victim) {
        boolean hasFastSteps = design.stepCost() == STEP_COST_OF_REFERENCE;
        // To save time, the only such victim on an asynchronous device is the swap-out, which has more steps there.
        boolean repeatsRunOnSyncDevice = situation.device() != Device.SYNC && victim.kind() != Kind.SWAP_OUT;
        return situation.isPlain() && hasFastSteps && !repeatsRunOnSyncDevice;
    }
}
