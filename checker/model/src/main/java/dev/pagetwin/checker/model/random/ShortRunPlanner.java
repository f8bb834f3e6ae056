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
 * Plans the short runs other than mutants. They take turns: {@link ActivityRun}s, fresh runs from boot, and continued
 * runs, which add random steps to a seeded bug's or a {@link PartialFolio}'s. The sweeps ({@link CleanFolioRun}) take
 * the places of the first continued runs. Thread-safe.
 */
final class ShortRunPlanner {
    private static final EveryNth ACTIVITY_RUNS = EveryNth.lastOfEvery(5);

    /** Among the runs that are not activity runs. */
    private static final EveryNth FRESH_RUNS = EveryNth.firstOfEvery(3);

    /** Among the continued runs. The rest begin with the steps of a seeded bug. */
    private static final EveryNth PARTIAL_FOLIO_RUNS = EveryNth.lastOfEvery(8);

    /** A generous safety limit, as each activity takes many steps. */
    private static final int MAX_ACTIVITY_RUN_STEPS = 2 * MAX_SHORT_STEPS;

    private final Design design;
    private final Compare compare;
    private final RunStartPlanner startPlanner;

    private final List<RunStart> freshStarts;

    private final List<RunStart> bugStarts;

    private final List<RunStart> partialFolioStarts;

    /** If false, fresh runs take the places of all continued runs and sweeps. */
    private final boolean hasContinuedRuns;

    /** Empty unless the design has its own page table code. */
    private final List<CleanFolioRun> sweeps;

    /** Empty for a design that changes core mm, because random single steps test that better. */
    private final List<Preset> activityRunPresets;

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

    List<Preset> presets() {
        return freshStarts.stream().map(start -> start.preset).toList();
    }

    int sweepCount() {
        return sweeps.size();
    }

    PlannedRun plan(long indexAmongAll, long seed) {
        if (activityRunPresets.isEmpty()) {
            return planWithoutActivityRuns(indexAmongAll, seed);
        }
        if (ACTIVITY_RUNS.selects(indexAmongAll)) {
            return planActivityRun(ACTIVITY_RUNS.selectedBefore(indexAmongAll), seed);
        }
        return planWithoutActivityRuns(ACTIVITY_RUNS.othersBefore(indexAmongAll), seed);
    }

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
        // Like fresh runs, activity runs generate new steps from boot.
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
