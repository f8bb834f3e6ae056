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
import dev.pagetwin.checker.model.twin.RaceSweep;
import dev.pagetwin.spec.preset.Preset;
import java.util.List;
import java.util.function.Function;

/**
 * Plans the short runs of a {@link RunSchedule}, except for mutants (runs that vary an earlier run). They rotate
 * through four sources of steps:
 *
 * <ul>
 *   <li>an {@link ActivityRun} makes random whole calls;
 *   <li>a <em>fresh</em> run takes random steps from boot;
 *   <li>a <em>continued</em> run follows given steps, those of a seeded (deliberately planted) bug or of a
 *       {@link PartialFolio}, and then takes random steps. It may first cut the given steps short, or insert random
 *       steps among them;
 *   <li>a <em>sweep</em> makes the fixed calls of a {@link CleanFolioRun} on a folio with clean PTEs, and tries a
 *       hardware race at each PTE write.
 * </ul>
 *
 * <p>The source is chosen in stages, by the run's index. For example, {@link #plan} gives every fifth index to an
 * {@link ActivityRun}. It renumbers the other indexes without gaps, and passes them to {@link #planSingleSteps}, which
 * divides them again. Thread-safe.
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

    /** One start without steps for each preset that applies to the design. */
    private final List<RunStart> freshStarts;

    /** The starts of continued runs: the seeded bugs on small machines. Empty if the search has only fresh runs. */
    private final List<RunStart> continuedStarts;

    /** The starts of the continued runs that begin with a {@link PartialFolio}. */
    private final List<RunStart> partialFolios;

    /** The sweeps, for a design with page tables of its own. They take the place of the first continued runs. */
    private final List<CleanFolioRun> sweeps;

    /**
     * The machines of the {@link ActivityRun}s. Empty for a design that changes core mm, which gains more from the
     * variety of single steps.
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
        // Sweeps test page table code. A design with such code of its own asks to be tested on several CPU models, and
        // every other design lists only the default CPU.
        boolean hasOwnPageTables = design.cpus().size() > 1;
        // A search that compares only the results of steps gets no races. A lost dirty bit shows only in the state.
        boolean checksStates = compare != Compare.RESULTS;
        boolean hasSweeps = hasOwnPageTables && !continuedStarts.isEmpty() && checksStates;
        this.sweeps = hasSweeps ? CleanFolioRun.all(design.cpus()) : List.of();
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
                run -> sweep.run(run, new RaceSweep(preset.bounds(), design, compare), RandomNumbers.of(seed)));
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
     * Chooses the starts in rotation. A design that is only a store of saved tags does little without swap, so every
     * second run of such a design gets a random start whose preset swaps.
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
     * Whether runs also try steps that must be rejected. A design of only hooks cannot change what is rejected, so it
     * does not need them.
     */
    boolean testsRejections() {
        return !design.hasOnlyHooks();
    }

    /** Whether an index, counted from 0, is the last of its group when indexes are taken in groups of this size. */
    static boolean isLastOfEvery(int groupSize, long index) {
        return index % groupSize == groupSize - 1;
    }
}
