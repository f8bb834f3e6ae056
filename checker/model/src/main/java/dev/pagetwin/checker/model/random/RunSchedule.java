package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.design.PresetVariants;
import dev.pagetwin.checker.model.random.ScheduleProgress.RunCounts;
import dev.pagetwin.checker.model.random.generate.ActivityRun;
import dev.pagetwin.checker.model.random.generate.ExhaustiveRun;
import dev.pagetwin.checker.model.random.generate.StressRun;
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
 *       interrupted. Each is due once, spread over the first part of the search.
 *   <li>All other runs are <em>short runs</em> on small machines. Some are <em>mutants</em>, which vary the steps of
 *       an earlier short run. The {@link ShortRunPlanner} plans the rest.
 * </ol>
 */
public final class RunSchedule {
    /** The short runs that are mutants. */
    private static final EveryNth MUTANTS = EveryNth.lastOfEvery(4);

    /** The step limit of most short runs. A run with given steps, such as a replay, may add this many to them. */
    static final int MAX_SHORT_STEPS = 600;

    /** The step limit of a stress run or an exhaustive run. */
    static final int MAX_LONG_RUN_STEPS = 48_000;

    /** One in so many runs that {@link #planRetry} plans is a stress run. */
    private static final int RETRIES_PER_STRESS_RUN = 8;

    /** The runs, after the replays, of a check's first turn. */
    public static final int FIRST_SHORT_RUNS = 96;

    /** So many runs after the replays are not exhaustive. They find most mistakes sooner than those are planned. */
    public static final int RUNS_BEFORE_EXHAUSTIVE = 2 * FIRST_SHORT_RUNS;

    /**
     * Neighbours in the lists of presets and cases are similar. To get variety early, run i takes the element
     * {@code i * PRIME_STRIDE % size}. In a list of ten, that is 0, 3, 6, 9, 2 and so on. Because the stride is a large
     * prime, every element gets its turn.
     */
    static final long PRIME_STRIDE = 100_003;

    /** Which runs a search has. */
    private enum Scope {
        /** Only runs of random steps from boot, in one preset whose sizes and CPU never vary. */
        ONE_FIXED_PRESET,
        /**
         * Replays, and runs of random steps from boot in variants of the presets that the user has named. There are no
         * mutants, because a mutant may use operations that these presets do not allow.
         */
        NAMED_PRESETS,
        /** All kinds of run. */
        FULL
    }

    private final Design design;
    private final Compare compare;
    private final Scope scope;

    /** The preset and the steps of each seeded bug that applies to the design. */
    private final List<RunStart> replayStarts;

    private final RunStartPlanner startPlanner;
    private final ShortRunPlanner shortRunPlanner;
    private final StressRunPlanner stressRunPlanner;

    /** Knows when a stress run is due, and on which machine. */
    private final StressLaps stressLaps;

    private final Lazy<List<ExhaustiveRun>> exhaustiveRuns;

    private final Lazy<Long> defaultRandomSteps;

    /**
     * Plans a search whose runs all take random steps from boot, in one preset that is used exactly as it is given.
     *
     * @throws BadInput if the preset does not apply to the design
     */
    static RunSchedule forSinglePreset(Design design, Compare compare, Preset preset) {
        return new RunSchedule(design, compare, List.of(preset), /* bugRuns= */ List.of(), Scope.ONE_FIXED_PRESET);
    }

    /** Plans a search with all kinds of run. Of the presets and seeded bugs, it takes only those that match. */
    public static RunSchedule forPresetsMatching(Design design, Compare compare, Predicate<Preset> isRelevant) {
        List<SeededBugRun> bugRuns = SeededBugRun.committed().stream()
                .filter(bugRun -> isRelevant.test(bugRun.preset()))
                .toList();
        List<Preset> presets =
                Presets.forRandomTests().stream().filter(isRelevant).toList();
        return new RunSchedule(design, compare, presets, bugRuns, Scope.FULL);
    }

    /**
     * Plans a search. Presets and seeded bugs that do not apply to the design are left out.
     *
     * @param compare how strictly the design is compared with the specification
     * @param presets if these are the default presets, {@link Presets#forRandomTests}, the search has all kinds of run.
     *     Otherwise it has only replays, and runs of random steps from boot
     * @throws BadInput if no preset applies to the design
     */
    public RunSchedule(Design design, Compare compare, List<Preset> presets, List<SeededBugRun> bugRuns) {
        this(design, compare, presets, bugRuns, scopeFor(presets));
    }

    private static Scope scopeFor(List<Preset> presets) {
        boolean areDefaultPresets = presets.equals(Presets.forRandomTests());
        return areDefaultPresets ? Scope.FULL : Scope.NAMED_PRESETS;
    }

    private RunSchedule(Design design, Compare compare, List<Preset> presets, List<SeededBugRun> bugRuns, Scope scope) {
        this.design = design;
        this.compare = compare;
        this.scope = scope;
        boolean isFullSearch = scope == Scope.FULL;
        boolean variesPresets = scope != Scope.ONE_FIXED_PRESET;
        CpuChooser cpuChooser = new CpuChooser(design, variesPresets);
        this.startPlanner = new RunStartPlanner(design, compare, cpuChooser);

        // The variants of a preset differ in their numbers of tag values and granules.
        Function<Preset, List<Preset>> variants =
                preset -> variesPresets ? PresetVariants.forRandomRuns(preset, design) : List.of(preset);
        List<RunStart> startsAtBoot = DesignPresets.supportedBy(presets, design).stream()
                .map(preset -> new RunStart(preset, /* ops= */ List.of(), variants.apply(preset)))
                .toList();
        this.replayStarts = RunStart.ofSeededBugs(design, bugRuns, variants);
        this.shortRunPlanner = new ShortRunPlanner(startPlanner, startsAtBoot, replayStarts, variants, isFullSearch);
        this.stressLaps = new StressLaps(design, /* isEnabled= */ isFullSearch);
        this.stressRunPlanner = new StressRunPlanner(design, compare, stressLaps, cpuChooser);
        this.defaultRandomSteps = new Lazy<>(() -> DefaultStepBudget.stepsForRandomRuns(design));
        this.exhaustiveRuns = new Lazy<>(() -> isFullSearch ? ExhaustiveRun.all(design) : List.of());
    }

    /** A schedule for the same design in other presets, without replays. */
    public RunSchedule forOtherPresetsWithoutReplays(List<Preset> presets) {
        return new RunSchedule(design, compare, presets, /* bugRuns= */ List.of());
    }

    public Design design() {
        return design;
    }

    /** How strictly the design is compared with the specification. */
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
        // Count the kinds without this run and with it. If it adds a stress run, say, then it is a stress run.
        RunCounts before = countKindsAmongFirst(number);
        RunCounts after = countKindsAmongFirst(number + 1);
        if (after.stressRuns() > before.stressRuns()) {
            return stressRunPlanner.plan(before.stressRuns(), seed);
        }
        if (after.exhaustiveRuns() > before.exhaustiveRuns()) {
            return planExhaustiveRun(before.exhaustiveRuns());
        }
        long shortRunIndex = before.shortRuns();
        boolean hasMutants = scope == Scope.FULL;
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
        if (runs <= RUNS_BEFORE_EXHAUSTIVE) {
            return 0;
        }
        int total = exhaustiveRuns.get().size();
        int span = Math.max(total, DefaultStepBudget.spanOfExhaustiveRuns(design));
        return Math.min(total, (runs - RUNS_BEFORE_EXHAUSTIVE) * total / span);
    }

    /** Plans the exhaustive run that follows {@code index} other exhaustive runs. */
    private PlannedRun planExhaustiveRun(long index) {
        List<ExhaustiveRun> planned = exhaustiveRuns.get();
        ExhaustiveRun exhaustive = planned.get((int) (index * PRIME_STRIDE % planned.size()));
        return new PlannedRun(
                PlannedRun.Origin.EXHAUSTIVE,
                design,
                compare,
                exhaustive.preset(),
                MAX_LONG_RUN_STEPS,
                exhaustive::run);
    }

    // ---- runs for callers that do not follow the order of the schedule

    /**
     * Plans a short run that is neither a mutant nor an {@link ActivityRun} (a run of whole activities, such as
     * swap-outs). {@code index} is its number among such runs.
     */
    public PlannedRun planShortRunOfSingleSteps(long index, long seed) {
        return shortRunPlanner.planWithoutActivityRuns(index, seed);
    }

    /**
     * Plans a run for {@link ShorterFailure}, which searches again after a failure to reach it in fewer steps. That
     * search has only short runs without mutants, and more stress runs than usual.
     */
    PlannedRun planRetry(long number, long seed) {
        boolean hasStressRuns = stressLaps.runsPerLap() > 0;
        long stressRunIndex = number / RETRIES_PER_STRESS_RUN;
        if (hasStressRuns && number % RETRIES_PER_STRESS_RUN == 0) {
            return stressRunPlanner.plan(stressRunIndex, seed);
        }
        // Close the gaps that the stress runs leave: the retries 7, 9 and 10 are the short runs 7, 8 and 9.
        long shortRunIndex = number - stressRunIndex;
        return shortRunPlanner.plan(shortRunIndex, seed);
    }

    /**
     * The first stress run whose machine matches.
     *
     * @throws NoSuchElementException if the design has no such stress run
     */
    public PlannedRun planStressRun(Predicate<Preset> wanted, long seed) {
        return IntStream.range(0, stressLaps.runsPerLap())
                .mapToObj(index -> stressRunPlanner.plan(index, seed))
                .filter(stressRun -> wanted.test(stressRun.preset()))
                .findFirst()
                .orElseThrow();
    }

    // ---- the budget, and what it has covered

    /** The budget of a default {@code check}, in steps. */
    public long defaultSteps() {
        return defaultRandomSteps()
                + exhaustiveRuns.get().stream()
                        .mapToLong(ExhaustiveRun::expectedSteps)
                        .sum();
    }

    /** The part of {@link #defaultSteps} that is not for the exhaustive runs, and so is known without planning them. */
    public long defaultRandomSteps() {
        return defaultRandomSteps.get();
    }

    /** Summarises what a search has tested once it has executed the first {@code runs} runs of this schedule. */
    public ScheduleProgress progressAfter(long runs) {
        RunCounts counts = countKindsAmongFirst(runs);
        boolean isBeforeExhaustive =
                scope == Scope.FULL && counts.exhaustiveRuns() + counts.shortRuns() <= RUNS_BEFORE_EXHAUSTIVE;
        return new ScheduleProgress(
                counts,
                replayCount(),
                stressLaps,
                isBeforeExhaustive ? null : exhaustiveRuns.get(),
                shortRunPlanner.sweepCount());
    }
}
