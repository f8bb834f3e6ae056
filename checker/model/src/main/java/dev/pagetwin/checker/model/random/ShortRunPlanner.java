package dev.pagetwin.checker.model.random;

import static dev.pagetwin.checker.model.random.RunSchedule.MAX_SHORT_STEPS;
import static dev.pagetwin.checker.model.random.RunSchedule.PRIME_STRIDE;

import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.random.generate.ActivityRun;
import dev.pagetwin.checker.model.random.generate.CleanFolioRun;
import dev.pagetwin.checker.model.random.generate.PartialFolio;
import dev.pagetwin.checker.model.random.generate.RandomNumbers;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.FailingRaceFinder;
import dev.pagetwin.spec.preset.Preset;
import java.util.List;
import java.util.function.Function;

/**
 * Plans the short runs of a random search, except for those that vary an earlier run. A short run tests a
 * <em>design</em> (the implementation under test) on a small machine. Its <em>preset</em> gives the machine's size and
 * the allowed operations. The runs rotate through four sources of steps:
 *
 * <ul>
 *   <li>An {@link ActivityRun} does random whole activities, such as a swap-out or a migration.
 *   <li>A <em>fresh</em> run takes random steps from boot.
 *   <li>A <em>continued</em> run follows prepared steps, and then takes random steps. It may also cut the prepared
 *       steps short, or insert random steps among them. The prepared steps either expose a seeded (deliberately
 *       planted) bug, or build a {@link PartialFolio}: a large folio that lacks one page.
 *   <li>A <em>sweep</em> makes the fixed system calls of a {@link CleanFolioRun}, and tries a racing hardware access at
 *       each PTE write.
 * </ul>
 *
 * <p>A {@link RunStart} is a preset together with the prepared steps, if there are any.
 *
 * <p>The source is chosen in three stages, by the run's index. Stage 1, {@link #plan}, gives the indexes 4, 9, 14 and
 * so on to activity runs. It renumbers the other indexes without gaps, so that 5 becomes 4, and passes them on. Stages
 * 2 and 3 divide their indexes in a similar way. Thread-safe.
 */
final class ShortRunPlanner {
    /** Stage 1: of all runs of this planner, one in so many is an {@link ActivityRun}. */
    private static final int ACTIVITY_RUN_ONE_IN = 5;

    /** Stage 2: of the runs that stage 1 leaves, one in so many is a fresh run. */
    private static final int FRESH_ONE_IN = 3;

    /** Stage 3: of the runs that stage 2 leaves, one in so many continues a {@link PartialFolio}, not a seeded bug. */
    private static final int PARTIAL_FOLIO_ONE_IN = 8;

    /** The step limit of an {@link ActivityRun}. It is a generous safety limit, as each activity takes many steps. */
    private static final int MAX_ACTIVITY_RUN_STEPS = 2 * MAX_SHORT_STEPS;

    private final Design design;
    private final Compare compare;
    private final CpuChooser cpuChooser;

    /** The starts of fresh runs: one for each preset that applies to the design. They have no prepared steps. */
    private final List<RunStart> freshStarts;

    /** The starts of continued runs: the seeded bugs on small machines. Empty if the search has only fresh runs. */
    private final List<RunStart> continuedStarts;

    /** The starts of the continued runs that begin with a {@link PartialFolio}. */
    private final List<RunStart> partialFolios;

    /** The sweeps; empty unless the design has its own page table code. They replace the first continued runs. */
    private final List<CleanFolioRun> sweeps;

    /**
     * The presets of the {@link ActivityRun}s. Empty for a design that changes core mm code, because random single
     * steps test such a design better.
     */
    private final List<Preset> activityRunPresets;

    /**
     * Collects the sources that apply to the design.
     *
     * @param replayStarts one start for each seeded bug that applies to the design
     * @param variants gives the variations of a preset, such as other page sizes
     * @param isFullSearch whether all sources are used, or only fresh runs
     */
    ShortRunPlanner(
            Design design,
            Compare compare,
            CpuChooser cpuChooser,
            List<RunStart> freshStarts,
            List<RunStart> replayStarts,
            Function<Preset, List<Preset>> variants,
            boolean isFullSearch) {
        this.design = design;
        this.compare = compare;
        this.cpuChooser = cpuChooser;
        this.freshStarts = freshStarts;
        this.continuedStarts = isFullSearch
                ? replayStarts.stream()
                        .filter(start -> !ModelSize.isLarge(start.preset.bounds()))
                        .toList()
                : List.of();
        // skipReason() is null if the design supports the machine.
        this.partialFolios = PartialFolio.all().stream()
                .filter(start -> design.skipReason(start.preset().bounds()) == null)
                .map(start -> new RunStart(start.preset(), start.ops(), variants.apply(start.preset())))
                .toList();
        // Sweeps test page table code. Only a design with its own page table code lists more than one CPU model.
        boolean hasOwnPageTables = design.cpus().size() > 1;
        // A sweep looks for lost dirty bits. These show only in the state, and not in the results that steps return.
        boolean checksStates = compare != Compare.RESULTS;
        boolean hasSweeps = hasOwnPageTables && !continuedStarts.isEmpty() && checksStates;
        this.sweeps = hasSweeps ? CleanFolioRun.all(design.cpus()) : List.of();
        // A design that "has only hooks" supplies the architecture's callbacks, and leaves core mm code as it is.
        this.activityRunPresets = isFullSearch && design.hasOnlyHooks() ? ActivityRun.presets(design) : List.of();
    }

    /** The presets of the fresh runs. */
    List<Preset> presets() {
        return freshStarts.stream().map(start -> start.preset).toList();
    }

    int sweepCount() {
        return sweeps.size();
    }

    /** Plans a run from any of the four sources. {@code index} is its number among the runs of this planner. */
    PlannedRun plan(long index, long seed) {
        if (activityRunPresets.isEmpty()) {
            return planSingleSteps(index, seed);
        }
        long activityRuns = index / ACTIVITY_RUN_ONE_IN;
        if (isLastOfEvery(ACTIVITY_RUN_ONE_IN, index)) {
            return planActivityRun(activityRuns, seed);
        }
        return planSingleSteps(index - activityRuns, seed);
    }

    private PlannedRun planActivityRun(long number, long seed) {
        Preset preset = activityRunPresets.get((int) (number % activityRunPresets.size()));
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
    PlannedRun planSingleSteps(long index, long seed) {
        if (continuedStarts.isEmpty()) {
            return runFromStart(PlannedRun.Origin.FRESH, freshStarts, index, seed);
        }
        // Each group of FRESH_ONE_IN indexes starts with a fresh run. So indexes 0, 3, 6 are the fresh runs 0, 1, 2,
        // and indexes 1, 2, 4, 5 are the continued runs 0, 1, 2, 3.
        long group = index / FRESH_ONE_IN;
        if (index % FRESH_ONE_IN == 0) {
            return runFromStart(PlannedRun.Origin.FRESH, freshStarts, /* turn= */ group, seed);
        }
        long earlierFreshRuns = group + 1;
        return planContinuedRunOrSweep(index - earlierFreshRuns, seed);
    }

    /** Plans a continued run, or the sweep that takes its place. {@code index} runs of these two kinds came before. */
    private PlannedRun planContinuedRunOrSweep(long index, long seed) {
        if (index < sweeps.size()) {
            return planSweep(sweeps.get((int) index), seed);
        }
        if (partialFolios.isEmpty()) {
            return runFromStart(PlannedRun.Origin.CONTINUED, continuedStarts, index, seed);
        }
        // Each group of PARTIAL_FOLIO_ONE_IN indexes ends with the turn of a partial folio. Seeded bugs get the rest.
        long earlierPartialFolioTurns = index / PARTIAL_FOLIO_ONE_IN;
        if (isLastOfEvery(PARTIAL_FOLIO_ONE_IN, index)) {
            return runFromStart(PlannedRun.Origin.CONTINUED, partialFolios, earlierPartialFolioTurns, seed);
        }
        return runFromStart(PlannedRun.Origin.CONTINUED, continuedStarts, index - earlierPartialFolioTurns, seed);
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

    /** Plans a random run from one of the starts. {@code turn} runs have used this list of starts before. */
    private PlannedRun runFromStart(PlannedRun.Origin origin, List<RunStart> starts, long turn, long seed) {
        // The run's steps are drawn from the seed. These choices use its complement, to be independent of them.
        RandomNumbers choices = RandomNumbers.of(~seed);
        RunStart start = chooseStart(starts, turn, choices);
        int variant = choices.nextInt(start.variants.size());
        Preset preset = cpuChooser.onRandomCpu(start.variants.get(variant), choices);
        ShortScript script = new ShortScript(() -> start.generator(variant), () -> start.ops, seed, testsRejections());
        return new PlannedRun(origin, design, compare, preset, start.ops.size() + MAX_SHORT_STEPS, script);
    }

    /**
     * Chooses the starts in rotation, with one exception. A design that only stores the tags of swapped-out pages does
     * little without swap. So on odd turns such a design gets a random start that swaps, and only the even turns
     * rotate.
     */
    private RunStart chooseStart(List<RunStart> starts, long turn, RandomNumbers random) {
        if (design.onlyStoresSwapTags() && turn % 2 == 1) {
            List<RunStart> swapping =
                    starts.stream().filter(start -> start.swapsOut).toList();
            return random.pick(swapping.isEmpty() ? starts : swapping);
        }
        long position = design.onlyStoresSwapTags() ? turn / 2 : turn;
        // Neighbours in the list are similar, so jump through it to get variety early. A stride that is a large prime
        // still reaches every start once in each rotation.
        return starts.get((int) (position * PRIME_STRIDE % starts.size()));
    }

    /**
     * Whether runs also try invalid steps, to test that the design rejects them. Only core mm code rejects steps, so
     * this is pointless for a design that has only hooks.
     */
    boolean testsRejections() {
        return !design.hasOnlyHooks();
    }

    /** Whether an index, counted from 0, is the last of its group when indexes are taken in groups of this size. */
    static boolean isLastOfEvery(int groupSize, long index) {
        return index % groupSize == groupSize - 1;
    }
}
