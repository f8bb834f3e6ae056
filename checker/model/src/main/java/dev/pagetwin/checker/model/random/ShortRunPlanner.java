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
 * Plans the short runs of a random search, except for those that vary an earlier run. A short run tests a
 * <em>design</em> (the implementation under test) on a small machine. Thread-safe. There are four kinds:
 *
 * <ul>
 *   <li>An {@link ActivityRun} does random whole activities, such as a swap-out or a migration.
 *   <li>A <em>fresh</em> run takes random steps from boot.
 *   <li>A <em>continued</em> run combines prepared steps with random ones. The prepared steps either expose
 *       a deliberately planted bug, or build a {@link PartialFolio}: a large folio that lacks one page.
 *   <li>A <em>sweep</em> makes the fixed system calls of a {@link CleanFolioRun}, and tries a racing hardware access at
 *       each PTE write.
 * </ul>
 *
 * <p>A {@link Preset} is a machine size with its allowed operations. A {@link RunStart} is a preset together with the
 * prepared steps, if there are any.
 */
final class ShortRunPlanner {
    /** The activity runs, among all runs of this planner. */
    private static final EveryNth ACTIVITY_RUNS = EveryNth.lastOfEvery(5);

    /** The fresh runs, among those that are not activity runs. The rest are continued runs or sweeps. */
    private static final EveryNth FRESH_RUNS = EveryNth.firstOfEvery(3);

    /** The continued runs that begin with a partial folio. The rest begin with the steps of a planted bug. */
    private static final EveryNth PARTIAL_FOLIO_RUNS = EveryNth.lastOfEvery(8);

    /** The step limit of an {@link ActivityRun}. It is a generous safety limit, as each activity takes many steps. */
    private static final int MAX_ACTIVITY_RUN_STEPS = 2 * MAX_SHORT_STEPS;

    private final Design design;
    private final Compare compare;
    private final RunStartPlanner startPlanner;

    /** One start for each preset that applies to the design, without prepared steps. */
    private final List<RunStart> freshStarts;

    /** One start for each planted bug on a small machine. Empty if the search has only fresh runs. */
    private final List<RunStart> bugStarts;

    private final List<RunStart> partialFolioStarts;

    /** The sweeps; empty unless the design has its own page table code. They replace the first continued runs. */
    private final List<CleanFolioRun> sweeps;

    /**
     * The presets of the {@link ActivityRun}s. Empty for a design that changes core mm code, because random single
     * steps test such a design better.
     */
    private final List<Preset> activityRunPresets;

    /**
     * Collects what each kind of run needs.
     *
     * @param allBugStarts one start for each planted bug that applies to the design, also those on large machines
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
        boolean hasSweeps = needsSweeps(design, compare) && !bugStarts.isEmpty();
        this.sweeps = hasSweeps ? CleanFolioRun.all(design.cpus()) : List.of();
        // A design that "has only hooks" supplies the architecture's callbacks, and leaves core mm code as it is.
        this.activityRunPresets = isFullSearch && design.hasOnlyHooks() ? ActivityRun.presets(design) : List.of();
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
        // Only a design with its own page table code lists more than one CPU model.
        boolean hasOwnPageTables = design.cpus().size() > 1;
        // A lost dirty bit shows only in the state, and not in the results that steps return.
        boolean checksStates = compare != Compare.RESULTS;
        return hasOwnPageTables && checksStates;
    }

    /** The presets of the fresh runs. */
    List<Preset> presets() {
        return freshStarts.stream().map(start -> start.preset).toList();
    }

    int sweepCount() {
        return sweeps.size();
    }

    /** Plans a run of any of the four kinds. {@code index} is its number among the runs of this planner. */
    PlannedRun plan(long index, long seed) {
        if (activityRunPresets.isEmpty()) {
            return planWithoutActivityRuns(index, seed);
        }
        if (ACTIVITY_RUNS.selects(index)) {
            return planActivityRun(ACTIVITY_RUNS.selectedBefore(index), seed);
        }
        return planWithoutActivityRuns(ACTIVITY_RUNS.othersBefore(index), seed);
    }

    private PlannedRun planActivityRun(long index, long seed) {
        Preset preset = activityRunPresets.get((int) (index % activityRunPresets.size()));
        // Origin.FRESH covers every run whose steps are newly generated from boot, and so activity runs too.
        return new PlannedRun(
                PlannedRun.Origin.FRESH,
                design,
                compare,
                preset,
                MAX_ACTIVITY_RUN_STEPS,
                run -> new ActivityRun(run, RandomNumbers.of(seed)).run());
    }

    /** Plans a fresh run, a continued run or a sweep. {@code index} runs of these three kinds came before it. */
    PlannedRun planWithoutActivityRuns(long index, long seed) {
        if (bugStarts.isEmpty()) {
            return startPlanner.plan(PlannedRun.Origin.FRESH, freshStarts, index, seed);
        }
        if (FRESH_RUNS.selects(index)) {
            return startPlanner.plan(PlannedRun.Origin.FRESH, freshStarts, FRESH_RUNS.selectedBefore(index), seed);
        }
        return planContinuedRunOrSweep(FRESH_RUNS.othersBefore(index), seed);
    }

    /** Plans a continued run, or the sweep that takes its place. {@code index} runs of these two kinds came before. */
    private PlannedRun planContinuedRunOrSweep(long index, long seed) {
        if (index < sweeps.size()) {
            return planSweep(sweeps.get((int) index), seed);
        }
        if (partialFolioStarts.isEmpty()) {
            return planContinuedRun(bugStarts, index, seed);
        }
        if (PARTIAL_FOLIO_RUNS.selects(index)) {
            return planContinuedRun(partialFolioStarts, PARTIAL_FOLIO_RUNS.selectedBefore(index), seed);
        }
        return planContinuedRun(bugStarts, PARTIAL_FOLIO_RUNS.othersBefore(index), seed);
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
