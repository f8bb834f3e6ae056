package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.design.PresetVariants;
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
 * <p>Each run has a <em>preset</em>: a machine size with a set of allowed operations. There are four kinds of run, and
 * {@link #planRun} picks the first kind that is due:
 *
 * <ol>
 *   <li>A <em>replay</em> repeats the steps that expose a <em>seeded bug</em>, one of the known bugs that pagetwin
 *       keeps as tests. All replays come first.
 *   <li>A {@link StressRun} is a long run on a machine of realistic size. One pass through all these machines is a
 *       <em>lap</em>.
 *   <li>An {@link ExhaustiveRun} works through a fixed list of cases, such as all points at which a call can be
 *       interrupted. Each exhaustive run is due once, early in the search.
 *   <li>A <em>short run</em> uses a small machine. Most runs are of this kind. Some are <em>mutants</em>, which vary
 *       the steps of an earlier short run: see {@link MutantPlanner}. The {@link ShortRunPlanner} plans the others,
 *       such as the <em>fresh</em> runs, whose steps are all random.
 * </ol>
 *
 * <p>When it decides whether a kind is due, {@link #planRun} does not count the runs of the kinds listed above it. For
 * example, suppose that 60 replays and 4 stress runs precede run 100. Then the number 100 - 60 - 4 = 36 decides whether
 * run 100 is an exhaustive run.
 */
public final class RunSchedule {
    /** One in so many short runs mutates an earlier one. */
    private static final int MUTATED_ONE_IN = 4;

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
    private final boolean mutates;

    /**
     * Plans a search of only fresh runs in one preset, which is used exactly as it is given.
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
     *     Otherwise it has only replays and fresh runs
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
     * @param isFullSearch whether the search has all kinds of run, or only replays and fresh runs
     */
    private RunSchedule(
            Design design,
            Compare compare,
            List<Preset> presets,
            List<SeededBugRun> bugRuns,
            boolean usesPresetsAsGiven,
            boolean isFullSearch) {
        // The variants of a preset differ in their numbers of tag values and granules.
        Function<Preset, List<Preset>> variants =
                preset -> usesPresetsAsGiven ? List.of(preset) : PresetVariants.forRandomRuns(preset, design);
        this.cpuChooser = new CpuChooser(design, /* varies= */ !usesPresetsAsGiven);
        this.mutates = isFullSearch;

        this.design = design;
        this.compare = compare;
        List<RunStart> freshStarts = DesignPresets.supportedBy(presets, design).stream()
                .map(preset -> new RunStart(preset, /* ops= */ List.of(), variants.apply(preset)))
                .toList();
        this.replayStarts = RunStart.ofSeededBugs(design, bugRuns, variants);
        this.shortRunPlanner =
                new ShortRunPlanner(design, compare, cpuChooser, freshStarts, replayStarts, variants, isFullSearch);
        this.stressLaps = new StressLaps(design, /* isEnabled= */ isFullSearch);
        this.exhaustiveRuns = isFullSearch ? ExhaustiveRun.all(design) : List.of();
    }

    /** A schedule for the same design in other presets, without replays. */
    public RunSchedule withoutReplaysIn(List<Preset> presets) {
        return new RunSchedule(design, compare, presets, /* bugRuns= */ List.of());
    }

    public Design design() {
        return design;
    }

    public Compare compare() {
        return compare;
    }

    /** The presets of the fresh runs. */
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
        long afterReplays = number - replayCount();
        // This run is a stress run if including it raises the count of stress runs.
        long stressRuns = stressLaps.stressRunsAmongFirst(afterReplays);
        boolean isStressRunDue = stressLaps.stressRunsAmongFirst(afterReplays + 1) > stressRuns;
        if (isStressRunDue) {
            return planStressRun(stressRuns, seed);
        }
        long nonStressRuns = afterReplays - stressRuns;
        long exhaustiveDone = exhaustiveRunsBefore(nonStressRuns);
        boolean isExhaustiveRunDue = exhaustiveRunsBefore(nonStressRuns + 1) > exhaustiveDone;
        if (isExhaustiveRunDue) {
            return planExhaustiveRun(exhaustiveDone);
        }
        long shortRuns = nonStressRuns - exhaustiveDone;
        if (!mutates) {
            return shortRunPlanner.plan(shortRuns, seed);
        }
        boolean isMutantDue = ShortRunPlanner.isLastOfEvery(MUTATED_ONE_IN, shortRuns);
        if (isMutantDue) {
            return new MutantPlanner(this, shortRunPlanner.testsRejections()).plan(number, seed);
        }
        long mutantsBefore = shortRuns / MUTATED_ONE_IN;
        return shortRunPlanner.plan(shortRuns - mutantsBefore, seed);
    }

    /**
     * Plans a short run that is neither a mutant nor an {@link ActivityRun} (a run of whole activities, such as
     * swap-outs). {@code index} is its number among such runs.
     */
    public PlannedRun planShortRun(long index, long seed) {
        return shortRunPlanner.planSingleSteps(index, seed);
    }

    /**
     * Plans a run for {@link ShorterFailure}, which searches again after a failure to reach it in fewer steps. That
     * search has only short runs without mutants, and more stress runs than usual.
     */
    PlannedRun planRetry(long number, long seed) {
        boolean isStressRunDue = hasStressRuns() && number % RETRIES_PER_STRESS_RUN == 0;
        long stressTurn = number / RETRIES_PER_STRESS_RUN;
        if (isStressRunDue) {
            return planStressRun(stressTurn, seed);
        }
        return shortRunPlanner.plan(number - stressTurn, seed);
    }

    /**
     * How many of the first {@code nonStressRuns} runs are exhaustive runs. Replays and stress runs are not counted.
     */
    private long exhaustiveRunsBefore(long nonStressRuns) {
        int total = exhaustiveRuns.size();
        int span = Math.max(total, EXHAUSTIVE_RUN_SPAN);
        return Math.min(total, nonStressRuns * total / span);
    }

    /** A search has stress runs unless the user has named its presets. */
    private boolean hasStressRuns() {
        return stressLaps.runsPerLap() > 0;
    }

    /** Plans the exhaustive run that follows {@code turn} other exhaustive runs. */
    private PlannedRun planExhaustiveRun(long turn) {
        int index = (int) (turn * PRIME_STRIDE % exhaustiveRuns.size());
        ExhaustiveRun cases = exhaustiveRuns.get(index);
        return new PlannedRun(
                PlannedRun.Origin.EXHAUSTIVE, design, compare, cases.preset(), MAX_STRESS_STEPS, cases::run);
    }

    /**
     * The first stress run whose machine matches.
     *
     * @throws NoSuchElementException if the design has no such stress run
     */
    public PlannedRun planStressRun(Predicate<Preset> wanted, long seed) {
        return IntStream.range(0, stressLaps.runsPerLap())
                .mapToObj(turn -> planStressRun(turn, seed))
                .filter(stressRun -> wanted.test(stressRun.preset()))
                .findFirst()
                .orElseThrow();
    }

    /** Plans the stress run that follows {@code turn} other stress runs. */
    private PlannedRun planStressRun(long turn, long seed) {
        StressSize size = stressLaps.sizeOfRun(turn);
        // The first lap keeps the preset's own CPU model, which is the strictest. Later laps draw a random model. They
        // draw it from ~seed, so that it is independent of the steps, which are drawn from the seed.
        Preset preset = turn < stressLaps.runsPerLap()
                ? size.preset()
                : cpuChooser.onRandomCpu(size.preset(), RandomNumbers.of(~seed));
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
        long afterReplays = Math.max(0, runs - replayCount());
        long stressRuns = stressLaps.stressRunsAmongFirst(afterReplays);
        long nonStressRuns = afterReplays - stressRuns;
        long exhaustiveDone = exhaustiveRunsBefore(nonStressRuns);
        long shortRuns = nonStressRuns - exhaustiveDone;
        ScheduleProgress.RunCounts done =
                new ScheduleProgress.RunCounts(Math.min(runs, replayCount()), stressRuns, exhaustiveDone, shortRuns);
        return new ScheduleProgress(done, replayCount(), stressLaps, exhaustiveRuns, shortRunPlanner.sweepCount());
    }
}
