package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.design.DesignPresets;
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
 * Decides what each run of a random search does. A run is one sequence of steps from boot, and depends only on the
 * design, the run's number and its seed. So the command {@code check}, its workers on a cluster and the test base class
 * {@code LockstepContract} all execute the same runs. The <em>design</em> is the implementation under test.
 * Thread-safe.
 *
 * <p>A preset is a machine size with a set of allowed operations. A seeded bug is a known bug whose counterexample is
 * shipped with the checker. {@link #planRun} picks the first of these kinds of run that is due:
 *
 * <ol>
 *   <li>A <em>replay</em> of a seeded bug's steps, planned by {@link BugReplayPlanner}. All replays come first.
 *   <li>A {@link StressRun} on a machine of realistic size. One pass through all stress machines is a <em>lap</em>.
 *   <li>An {@link ExhaustiveRun}, which works through a fixed list of cases, such as all points at which a call can be
 *       interrupted. Each exhaustive run is due once, early in the search.
 *   <li>A <em>short run</em> on a small machine. Most runs are of this kind.
 * </ol>
 *
 * <p>Some short runs are <em>mutants</em>, which vary the steps of an earlier short run: see {@link MutantPlanner}. The
 * {@link ShortRunPlanner} plans the other short runs. Among these, a <em>fresh</em> run takes random steps from boot.
 *
 * <p>{@link #planRun} goes down the list, and at each kind subtracts the earlier runs of that kind from the run's
 * number. For example, if run 100 follows 60 replays and 4 stress runs, then 36 remains. That number decides whether an
 * exhaustive run is due. Every run ends by reading back and freeing all memory.
 */
public final class RunSchedule {
    /** One in so many short runs mutates an earlier one. */
    private static final int MUTATED_ONE_IN = 4;

    /** The step limit of a short run. A run that begins with given steps, such as a replay, gets this many more. */
    static final int MAX_SHORT_STEPS = 600;

    /** The step limit of a stress run or an exhaustive run. */
    private static final int MAX_STRESS_STEPS = 48_000;

    /** A retry is a run of the search for a {@link ShorterFailure}. One in so many retries is a stress run. */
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

    /** Whether there are mutants. A mutant may leave its preset, so there are none if the user named presets. */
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

    /** Plans a full search, but takes only the presets and seeded bugs whose preset is relevant to the design. */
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
     * @param presets {@link Presets#forRandomTests} for a full search. With any others, the search has only replays and
     *     fresh runs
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
                preset -> usesPresetsAsGiven ? List.of(preset) : DesignPresets.forRandomRuns(preset, design);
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

    /** A schedule for the same design, without seeded bugs' runs and stress runs. */
    public RunSchedule onlyFromBootIn(List<Preset> presets) {
        return new RunSchedule(design, compare, presets, /* bugRuns= */ List.of());
    }

    public Design design() {
        return design;
    }

    public Compare compare() {
        return compare;
    }

    /** The presets of the runs from boot. */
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
     * Plans a short run that draws single steps. So it is neither a mutant nor an {@link ActivityRun}, which draws
     * whole activities such as a swap-out. {@code index} counts only short runs of this kind.
     */
    public PlannedRun planShortRun(long index, long seed) {
        return shortRunPlanner.planSingleSteps(index, seed);
    }

    /** The run with this number in the search for a {@link ShorterFailure}: only random runs, and many stress runs. */
    PlannedRun planRetry(long number, long seed) {
        boolean isStressRunDue = hasStressRuns() && number % RETRIES_PER_STRESS_RUN == 0;
        long stressTurn = number / RETRIES_PER_STRESS_RUN;
        return isStressRunDue ? planStressRun(stressTurn, seed) : shortRunPlanner.plan(number - stressTurn, seed);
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
        // The first lap keeps the preset's own CPU model, which is the strictest. Later laps draw a model from ~seed,
        // so that the choice is independent of the steps.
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
