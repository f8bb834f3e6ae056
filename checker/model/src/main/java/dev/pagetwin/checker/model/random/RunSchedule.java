package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.design.PresetVariants;
import dev.pagetwin.checker.model.random.ScheduleProgress.RunCounts;
import dev.pagetwin.checker.model.random.generate.ActivityRun;
import dev.pagetwin.checker.model.random.generate.ExhaustiveRun;
import dev.pagetwin.checker.model.random.generate.RandomNumbers;
import dev.pagetwin.checker.model.random.generate.StressRun;
import dev.pagetwin.checker.model.random.generate.StressSize;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Decides what each run of a random search does. A <em>run</em> is one sequence of steps from boot, which ends by
 * reading back and freeing all memory. It depends only on its number, its seed and the <em>design</em> (the
 * implementation under test). So the command line, the workers of a cluster and a user's JUnit tests all execute the
 * same runs. Thread-safe.
 *
 * <p>Each run has a <em>preset</em>: a machine size with a set of allowed operations. There are four kinds of run:
 *
 * <ol>
 *   <li>A <em>replay</em> repeats the steps that expose a <em>seeded bug</em>, one of the known bugs that pagetwin
 *       keeps as tests. All replays come first.
 *   <li>A {@link StressRun} is a long run on a machine of realistic size. {@link StressLaps} says when these are due.
 *   <li>An {@link ExhaustiveRun} works through a fixed list of cases, such as all points at which a call can be
 *       interrupted. Each is due once, early in the search.
 *   <li>All other runs are <em>short runs</em> on small machines. Some are <em>mutants</em>, which vary the steps of
 *       an earlier short run. The {@link ShortRunPlanner} plans the rest.
 * </ol>
 */
public final class RunSchedule {
    /** The short runs that are mutants. */
    private static final EveryNth MUTANTS = EveryNth.lastOfEvery(4);

    /** The step limit of a short run. A run that begins with given steps, such as a replay, gets this many more. */
    static final int MAX_SHORT_STEPS = 600;

    /** The step limit of a stress run or an exhaustive run. */
    private static final int MAX_STRESS_STEPS = 48_000;

    /** One in so many runs that {@link #planRetry} plans is a stress run. */
    private static final int RETRIES_PER_STRESS_RUN = 8;

    /** The exhaustive runs are spread evenly over this many runs, not counting replays and stress runs. */
    private static final int EXHAUSTIVE_RUN_SPAN = 600;

    /**
     * Neighbours in the lists of presets and cases are similar. Successive runs therefore jump through such a list in
     * steps of this prime, to get variety early.
     */
    static final long PRIME_STRIDE = 100_003;

    private final Design design;
    private final Compare compare;

    /** The preset and the steps of each seeded bug that applies to the design. */
    private final List<RunStart> replayStarts;

    private final RunStartPlanner startPlanner;
    private final ShortRunPlanner shortRunPlanner;

    /** Picks the CPU model of a run, such as whether the hardware sets the dirty bit. */
    private final CpuChooser cpuChooser;

    /** Knows when a stress run is due, and on which machine. */
    private final StressLaps stressLaps;

    private final List<ExhaustiveRun> exhaustiveRuns;

    /**
     * Whether there are mutants. A mutant may use operations that its parent's preset does not allow, so there are no
     * mutants if the user has chosen the presets.
     */
    private final boolean hasMutants;

    /**
     * Plans a search whose runs all take random steps from boot, in one preset that is used exactly as it is given.
     *
     * @throws BadInput if the preset does not apply to the design
     */
    static RunSchedule forSinglePreset(Design design, Compare compare, Preset preset) {
        return new RunSchedule(
                design,
                compare,
                List.of(preset),
                /* bugRuns= */ List.of(),
                /* usesPresetsAsGiven= */ true,
                /* isFullSearch= */ false);
    }

    /** Plans a search with all kinds of run. Of the presets and seeded bugs, it takes only those that match. */
    public static RunSchedule forPresetsMatching(Design design, Compare compare, Predicate<Preset> isRelevant) {
        List<SeededBugRun> bugRuns = SeededBugRun.committed().stream()
                .filter(bugRun -> isRelevant.test(bugRun.preset()))
                .toList();
        return new RunSchedule(
                design,
                compare,
                Presets.forRandomTests().stream().filter(isRelevant).toList(),
                bugRuns,
                /* usesPresetsAsGiven= */ false,
                /* isFullSearch= */ true);
    }

    /**
     * Plans a search. Presets and seeded bugs that do not apply to the design are left out.
     *
     * @param presets if these are the default presets, {@link Presets#forRandomTests}, the search has all kinds of run.
     *     Otherwise it has only replays, and runs of random steps from boot
     * @throws BadInput if no preset applies to the design
     */
    public RunSchedule(Design design, Compare compare, List<Preset> presets, List<SeededBugRun> bugRuns) {
        this(
                design,
                compare,
                presets,
                bugRuns,
                /* usesPresetsAsGiven= */ false,
                /* isFullSearch= */ presets.equals(Presets.forRandomTests()));
    }

    /**
     * Collects the sources of runs that apply to the design.
     *
     * @param usesPresetsAsGiven whether runs keep their preset's sizes and CPU, instead of choosing among variants
     * @param isFullSearch whether the search has all kinds of run, or only replays and runs of random steps from boot
     */
    private RunSchedule(
            Design design,
            Compare compare,
            List<Preset> presets,
            List<SeededBugRun> bugRuns,
            boolean usesPresetsAsGiven,
            boolean isFullSearch) {
        this.design = design;
        this.compare = compare;
        this.hasMutants = isFullSearch;
        this.cpuChooser = new CpuChooser(design, /* varies= */ !usesPresetsAsGiven);
        this.startPlanner = new RunStartPlanner(design, compare, cpuChooser);

        // The variants of a preset differ in their numbers of tag values and granules.
        Function<Preset, List<Preset>> variants =
                preset -> usesPresetsAsGiven ? List.of(preset) : PresetVariants.forRandomRuns(preset, design);
        List<RunStart> startsAtBoot = DesignPresets.supportedBy(presets, design).stream()
                .map(preset -> new RunStart(preset, /* ops= */ List.of(), variants.apply(preset)))
                .toList();
        this.replayStarts = RunStart.ofSeededBugs(design, bugRuns, variants);
        this.shortRunPlanner = new ShortRunPlanner(startPlanner, startsAtBoot, replayStarts, variants, isFullSearch);
        this.stressLaps = new StressLaps(design, /* isEnabled= */ isFullSearch);
        this.exhaustiveRuns = isFullSearch ? ExhaustiveRun.all(design) : List.of();
    }

    /** A schedule for the same design in other presets, without replays. */
    public RunSchedule forOtherPresetsWithoutReplays(List<Preset> presets) {
        return new RunSchedule(design, compare, presets, /* bugRuns= */ List.of());
    }

    public Design design() {
        return design;
    }

    public Compare compare() {
        return compare;
    }

    /** The presets of the runs that take random steps from boot. */
    public List<Preset> presets() {
        return shortRunPlanner.presets();
    }

    /** The number of seeded bugs that apply. The runs below this number replay them. */
    public int replayCount() {
        return replayStarts.size();
    }

    /**
     * Plans the run with this number, counted from 0.
     *
     * @param seed the seed of this run. The runs of one search have consecutive seeds: see {@link RunBatch#seedOfRun}
     */
    public PlannedRun planRun(long number, long seed) {
        if (number < replayCount()) {
            return BugReplayPlanner.plan(design, compare, replayStarts.get((int) number));
        }
        // The run is of the kind whose count it raises.
        RunCounts before = countKindsAmongFirst(number);
        RunCounts after = countKindsAmongFirst(number + 1);
        if (after.stressRuns() > before.stressRuns()) {
            return planStressRun(before.stressRuns(), seed);
        }
        if (after.exhaustiveRuns() > before.exhaustiveRuns()) {
            return planExhaustiveRun(before.exhaustiveRuns());
        }
        long shortRunIndex = before.shortRuns();
        if (!hasMutants) {
            return shortRunPlanner.plan(shortRunIndex, seed);
        }
        if (MUTANTS.selects(shortRunIndex)) {
            return new MutantPlanner(this, startPlanner.testsRejections()).plan(number, seed);
        }
        return shortRunPlanner.plan(MUTANTS.othersBefore(shortRunIndex), seed);
    }

    /** Counts the runs of each kind among the first {@code runs} runs. Each kind takes its share of what is left. */
    private RunCounts countKindsAmongFirst(long runs) {
        long replays = Math.min(runs, replayCount());
        long stressRuns = stressLaps.stressRunsAmongFirst(runs - replays);
        long remaining = runs - replays - stressRuns;
        long exhaustive = exhaustiveRunsAmongFirst(remaining);
        return new RunCounts(replays, stressRuns, exhaustive, /* shortRuns= */ remaining - exhaustive);
    }

    /** How many of the first {@code runs} runs are exhaustive. {@code runs} counts no replays and no stress runs. */
    private long exhaustiveRunsAmongFirst(long runs) {
        int total = exhaustiveRuns.size();
        int span = Math.max(total, EXHAUSTIVE_RUN_SPAN);
        return Math.min(total, runs * total / span);
    }

    /**
     * Plans a short run that is neither a mutant nor an {@link ActivityRun} (a run of whole activities, such as
     * swap-outs). {@code index} is its number among such runs.
     */
    public PlannedRun planShortRun(long index, long seed) {
        return shortRunPlanner.planWithoutActivityRuns(index, seed);
    }

    /**
     * Plans a run for {@link ShorterFailure}, which searches again after a failure to reach it in fewer steps. That
     * search has only short runs without mutants, and more stress runs than usual.
     */
    PlannedRun planRetry(long number, long seed) {
        boolean isStressRunDue = hasStressRuns() && number % RETRIES_PER_STRESS_RUN == 0;
        long stressRunIndex = number / RETRIES_PER_STRESS_RUN;
        if (isStressRunDue) {
            return planStressRun(stressRunIndex, seed);
        }
        return shortRunPlanner.plan(number - stressRunIndex, seed);
    }

    /** A search has stress runs unless the user has named its presets. */
    private boolean hasStressRuns() {
        return stressLaps.runsPerLap() > 0;
    }

    /** Plans the exhaustive run that follows {@code index} other exhaustive runs. */
    private PlannedRun planExhaustiveRun(long index) {
        ExhaustiveRun exhaustive = exhaustiveRuns.get((int) (index * PRIME_STRIDE % exhaustiveRuns.size()));
        return new PlannedRun(
                PlannedRun.Origin.EXHAUSTIVE, design, compare, exhaustive.preset(), MAX_STRESS_STEPS, exhaustive::run);
    }

    /**
     * The first stress run whose machine matches.
     *
     * @throws NoSuchElementException if the design has no such stress run
     */
    public PlannedRun planStressRun(Predicate<Preset> wanted, long seed) {
        return IntStream.range(0, stressLaps.runsPerLap())
                .mapToObj(index -> planStressRun(index, seed))
                .filter(stressRun -> wanted.test(stressRun.preset()))
                .findFirst()
                .orElseThrow();
    }

    /** Plans the stress run that follows {@code index} other stress runs. */
    private PlannedRun planStressRun(long index, long seed) {
        StressSize size = stressLaps.sizeOfRun(index);
        // The first pass through the machines keeps each preset's own CPU model, which is the strictest. Later passes
        // draw a random model. They use ~seed, to be independent of the steps, which are drawn from the seed.
        boolean isFirstPass = index < stressLaps.runsPerLap();
        Preset preset = isFirstPass ? size.preset() : cpuChooser.onRandomCpu(size.preset(), RandomNumbers.of(~seed));
        // The run uses the design's own settings for when tags are saved and zeroed.
        Preset fittedToDesign = DesignPresets.withProfileOfDesign(preset, design);
        return new PlannedRun(
                PlannedRun.Origin.STRESS,
                design,
                compare,
                fittedToDesign,
                MAX_STRESS_STEPS,
                run -> new StressRun(size, run, RandomNumbers.of(seed)).run());
    }

    /** The budget of a default {@code check}, in steps. */
    public long defaultSteps() {
        return DefaultStepBudget.compute(design, exhaustiveRuns);
    }

    /** Summarises what a search has tested once it has executed the first {@code runs} runs of this schedule. */
    public ScheduleProgress progressAfter(long runs) {
        return new ScheduleProgress(
                countKindsAmongFirst(runs), replayCount(), stressLaps, exhaustiveRuns, shortRunPlanner.sweepCount());
    }
}
