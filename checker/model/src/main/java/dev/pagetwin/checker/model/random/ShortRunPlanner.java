package dev.pagetwin.checker.model.random;

import static dev.pagetwin.checker.model.random.RunSchedule.MAX_SHORT_STEPS;

import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.random.generate.ActivityRun;
import dev.pagetwin.checker.model.random.generate.CleanFolioRun;
import dev.pagetwin.checker.model.random.generate.PartialFolio;
import dev.pagetwin.checker.model.random.generate.RandomNumbers;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.FailingRaceFinder;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.spec.preset.Preset;
import java.util.List;
import java.util.function.Function;

/**
 * Plans the short runs of a random search. (Runs that vary an earlier run are not planned here.) A short run tests a
 * <em>design</em> (the implementation under test) on a small machine. Thread-safe. There are four kinds:
 *
 * <ul>
 *   <li>An {@link ActivityRun} does random whole activities, such as a swap-out or a migration.
 *   <li>A <em>fresh</em> run takes random steps from boot.
 *   <li>A <em>continued</em> run combines prepared steps with random ones. The prepared steps either expose a seeded
 *       (known) bug, or build a {@link PartialFolio}: a large folio that lacks one page.
 *   <li>A <em>sweep</em> is a {@link CleanFolioRun}. It makes fixed system calls, and tries a racing hardware access at
 *       each PTE write. The sweeps take the places of the first continued runs.
 * </ul>
 *
 * <p>The kinds take turns. Each takes its share of the runs, and leaves the rest to the next kind. With A for an
 * activity run, F for a fresh run and C for a continued run or a sweep, the order is:
 *
 * <pre>
 * kind of the run          F C C F A C C F C A
 * index among all runs     0 1 2 3 4 5 6 7 8 9
 * index among F and C      0 1 2 3   4 5 6 7
 * index among C              0 1     2 3   4
 * </pre>
 */
final class ShortRunPlanner {
    /** The activity runs, among all runs of this planner. */
    private static final EveryNth ACTIVITY_RUNS = EveryNth.lastOfEvery(5);

    /** The fresh runs, among those that are not activity runs. The rest are continued runs or sweeps. */
    private static final EveryNth FRESH_RUNS = EveryNth.firstOfEvery(3);

    /** The continued runs that begin with a partial folio. The rest begin with the steps of a seeded bug. */
    private static final EveryNth PARTIAL_FOLIO_RUNS = EveryNth.lastOfEvery(8);

    /** The step limit of an {@link ActivityRun}. It is a generous safety limit, as each activity takes many steps. */
    private static final int MAX_ACTIVITY_RUN_STEPS = 2 * MAX_SHORT_STEPS;

    private final Design design;
    private final Compare compare;
    private final RunStartPlanner startPlanner;

    /** The machines of the fresh runs: one for each {@link Preset} that applies to the design. */
    private final List<RunStart> freshStarts;

    /** The machine and the prepared steps of each seeded bug that has a small machine. */
    private final List<RunStart> bugStarts;

    private final List<RunStart> partialFolioStarts;

    /** If false, fresh runs take the places of all continued runs and sweeps. */
    private final boolean hasContinuedRuns;

    /** Empty unless the design has its own page table code. */
    private final List<CleanFolioRun> sweeps;

    /**
     * The presets of the {@link ActivityRun}s. Empty for a design that changes core mm code, because random single
     * steps test such a design better.
     */
    private final List<Preset> activityRunPresets;

    /**
     * Collects what each kind of run needs.
     *
     * @param allBugStarts one start for each seeded bug that applies to the design, also those on large machines
     * @param variants gives the variations of a preset, such as other page sizes
     * @param isFullSearch whether there are runs of all four kinds, or only fresh runs
     */
    ShortRunPlanner(
            RunStartPlanner startPlanner,
            List<RunStart> freshStarts,
            List<RunStart> allBugStarts,
            Function<Preset, List<Preset>> variants,
            boolean isFullSearch) {
        this.design = startPlanner.design();
        this.compare = startPlanner.compare();
        this.startPlanner = startPlanner;
        this.freshStarts = freshStarts;
        this.bugStarts = isFullSearch ? onSmallMachines(allBugStarts) : List.of();
        this.partialFolioStarts = supportedPartialFolios(design, variants);
        this.hasContinuedRuns = !bugStarts.isEmpty();
        boolean hasSweeps = needsSweeps(design, compare) && hasContinuedRuns;
        this.sweeps = hasSweeps ? CleanFolioRun.all(design.cpus()) : List.of();
        // hasOnlyArchHooks(): the design supplies the architecture's callbacks, and leaves core mm code as it is.
        this.activityRunPresets = isFullSearch && design.hasOnlyArchHooks() ? ActivityRun.presets(design) : List.of();
    }

    private static List<RunStart> onSmallMachines(List<RunStart> starts) {
        return starts.stream()
                .filter(start -> !ModelSize.isLarge(start.preset.bounds()))
                .toList();
    }

    private static List<RunStart> supportedPartialFolios(Design design, Function<Preset, List<Preset>> variants) {
        return PartialFolio.all().stream()
                .filter(folio -> design.skipReason(folio.preset().bounds()) == null)
                .map(folio -> new RunStart(folio.preset(), folio.ops(), variants.apply(folio.preset())))
                .toList();
    }

    /** A sweep looks for dirty bits that the design's page table code loses. */
    private static boolean needsSweeps(Design design, Compare compare) {
        // A lost dirty bit shows only in the state, and not in the results that steps return.
        boolean checksStates = compare != Compare.RESULTS;
        return hasOwnPageTableCode(design) && checksStates;
    }

    /** A design asks to be tested on several CPU models only if it has its own page table code. */
    private static boolean hasOwnPageTableCode(Design design) {
        return design.cpus().size() > 1;
    }

    /** The presets of the fresh runs. */
    List<Preset> presets() {
        return freshStarts.stream().map(start -> start.preset).toList();
    }

    int sweepCount() {
        return sweeps.size();
    }

    /** Plans a run of any of the four kinds. */
    PlannedRun plan(long indexAmongAll, long seed) {
        if (activityRunPresets.isEmpty()) {
            return planWithoutActivityRuns(indexAmongAll, seed);
        }
        if (ACTIVITY_RUNS.selects(indexAmongAll)) {
            return planActivityRun(ACTIVITY_RUNS.selectedBefore(indexAmongAll), seed);
        }
        return planWithoutActivityRuns(ACTIVITY_RUNS.othersBefore(indexAmongAll), seed);
    }

    /** Plans a fresh run, a continued run or a sweep. */
    PlannedRun planWithoutActivityRuns(long indexAmongFreshAndContinued, long seed) {
        if (!hasContinuedRuns) {
            return planFreshRun(indexAmongFreshAndContinued, seed);
        }
        if (FRESH_RUNS.selects(indexAmongFreshAndContinued)) {
            return planFreshRun(FRESH_RUNS.selectedBefore(indexAmongFreshAndContinued), seed);
        }
        return planContinuedRunOrSweep(FRESH_RUNS.othersBefore(indexAmongFreshAndContinued), seed);
    }

    private PlannedRun planContinuedRunOrSweep(long indexAmongContinued, long seed) {
        if (indexAmongContinued < sweeps.size()) {
            return planSweep(sweeps.get((int) indexAmongContinued), seed);
        }
        if (partialFolioStarts.isEmpty()) {
            return planContinuedRun(bugStarts, indexAmongContinued, seed);
        }
        if (PARTIAL_FOLIO_RUNS.selects(indexAmongContinued)) {
            return planContinuedRun(partialFolioStarts, PARTIAL_FOLIO_RUNS.selectedBefore(indexAmongContinued), seed);
        }
        return planContinuedRun(bugStarts, PARTIAL_FOLIO_RUNS.othersBefore(indexAmongContinued), seed);
    }

    // ---- one method for each kind. The index counts the runs of that kind, and picks the machine

    private PlannedRun planActivityRun(long index, long seed) {
        Preset preset = activityRunPresets.get((int) (index % activityRunPresets.size()));
        // Activity runs have no origin of their own. Like fresh runs, they generate new steps from boot.
        return new PlannedRun(
                PlannedRun.Origin.FRESH,
                design,
                compare,
                preset,
                MAX_ACTIVITY_RUN_STEPS,
                run -> new ActivityRun(run, RandomNumbers.of(seed)).run());
    }

    private PlannedRun planFreshRun(long index, long seed) {
        return startPlanner.plan(PlannedRun.Origin.FRESH, freshStarts, index, seed);
    }

    private PlannedRun planContinuedRun(List<RunStart> starts, long index, long seed) {
        return startPlanner.plan(PlannedRun.Origin.CONTINUED, starts, index, seed);
    }

    private PlannedRun planSweep(CleanFolioRun sweep, long seed) {
        Preset preset = DesignPresets.withProfileOfDesign(sweep.preset(), design);
        return new PlannedRun(
                PlannedRun.Origin.SWEEP,
                design,
                compare,
                preset,
                MAX_SHORT_STEPS,
                run -> sweep.run(run, new FailingRaceFinder(preset.bounds(), design, compare), RandomNumbers.of(seed)));
    }
}
