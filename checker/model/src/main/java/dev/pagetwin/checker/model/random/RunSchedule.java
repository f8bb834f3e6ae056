package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.random.generate.ActivityRun;
import dev.pagetwin.checker.model.random.generate.ExhaustiveRun;
import dev.pagetwin.checker.model.random.generate.Generator;
import dev.pagetwin.checker.model.random.generate.RandomNumbers;
import dev.pagetwin.checker.model.random.generate.StressRun;
import dev.pagetwin.checker.model.random.generate.StressSize;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.SavesTags;
import dev.pagetwin.spec.op.compound.LockRace;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.state.MmId;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Decides what each run of a random search does. A run is one sequence of steps from boot, and depends only on the
 * design, the run's number and its seed. So the command {@code check}, its workers on a cluster and the test base class
 * {@code LockstepContract} all execute the same runs. The <em>design</em> is the implementation under test.
 * Thread-safe.
 *
 * <p>A preset is a machine size with a set of allowed operations. A seeded bug is a known bug whose counterexample is
 * shipped with the checker. {@link #run} picks the first of these kinds of run that is due:
 *
 * <ol>
 *   <li>A <em>replay</em> of a seeded bug's steps. All replays come first.
 *   <li>A {@link StressRun} on a machine of realistic size. One pass through all stress machines is a <em>lap</em>.
 *   <li>An {@link ExhaustiveRun}, which works through a fixed list of cases, such as all points at which a call can be
 *       interrupted. Each exhaustive run is due once, early in the search.
 *   <li>A <em>short run</em> on a small machine. Most runs are of this kind.
 * </ol>
 *
 * <p>Some short runs are <em>mutants</em>, which vary the steps of an earlier short run. The {@link ShortRunPlanner}
 * plans the other short runs. Among these, a <em>fresh</em> run takes random steps from boot.
 *
 * <p>{@link #run} goes down the list, and at each kind subtracts the earlier runs of that kind from the run's number.
 * For example, if run 100 follows 60 replays and 4 stress runs, then 36 remains. That number decides whether an
 * exhaustive run is due. Every run ends by reading back and freeing all memory.
 *
 * <p>The mix depends on the design. Some designs consist only of hooks, which the reference implementation's core mm
 * (generic memory management) code calls. Other designs change core mm itself, and need more testing.
 */
public final class RunSchedule {
    /** One in so many short runs mutates an earlier one. */
    private static final int MUTATED_ONE_IN = 4;

    /** One in so many mutants may use every operation, whatever the preset of its parent allows. */
    private static final int WIDENED_ONE_IN = 2;

    /** The step limit of a short run. A run that begins with given steps, such as a replay, gets this many more. */
    static final int MAX_SHORT_STEPS = 600;

    /** The step limit of a stress run or an exhaustive run. */
    private static final int MAX_STRESS_STEPS = 48_000;

    /** A retry is a run of the search for a {@link ShorterFailure}. One in so many retries is a stress run. */
    private static final int RETRIES_PER_STRESS_RUN = 8;

    /** The exhaustive runs are spread evenly over this many runs, not counting replays and stress runs. */
    private static final int EXHAUSTIVE_RUN_SPAN = 600;

    /** The default budget is this many steps for each preset that applies, but at least {@link #MIN_STEPS}. */
    private static final long STEPS_PER_PRESET = 1_100;

    private static final long MIN_STEPS = 120_000;

    /** The default budget for a design written in C, whose steps cost more. It covers one lap of stress runs. */
    private static final long STEPS_FOR_C = 100_000;

    /** A design that changes core mm has far more code to test than hooks have, and gets every stress run. */
    private static final long STEPS_FOR_CORE_MM = 600_000;

    /**
     * Neighbours in the lists of presets and cases are similar. Successive runs therefore jump through such a list in
     * steps of this prime, to get variety early.
     */
    static final long PRIME_STRIDE = 100_003;

    /**
     * A sweep is a short run that tries a hardware race at each PTE write. Until all sweeps are done, at least one in
     * so many short runs is a sweep.
     */
    private static final long MAX_SHORT_RUNS_PER_SWEEP = 3;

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
    static RunSchedule ofExactly(Design design, Compare compare, Preset preset) {
        return new RunSchedule(
                design,
                compare,
                List.of(preset),
                /* bugRuns= */ List.of(),
                /* usesPresetsAsGiven= */ true,
                /* isFullSearch= */ false);
    }

    /** Plans a full search, but takes only the presets and seeded bugs whose preset is relevant to the design. */
    public static RunSchedule focused(Design design, Compare compare, Predicate<Preset> isRelevant) {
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
    public int replays() {
        return replayStarts.size();
    }

    /**
     * Plans the run with this number, counted from 0.
     *
     * @param seed the seed of this run. The runs of one search have consecutive seeds: see {@link RunBatch#seedOfRun}
     */
    public PlannedRun run(long number, long seed) {
        if (number < replays()) {
            return replay(replayStarts.get((int) number));
        }
        long afterReplays = number - replays();
        // runsAmong(n) counts the stress runs among the first n runs after the replays. If that count rises when this
        // run is included, then this run is a stress run.
        long stressRuns = stressLaps.runsAmong(afterReplays);
        boolean isStressRunDue = stressLaps.runsAmong(afterReplays + 1) > stressRuns;
        if (isStressRunDue) {
            return stressRun(stressRuns, seed);
        }
        long nonStressRuns = afterReplays - stressRuns;
        long exhaustiveDone = exhaustiveRunsBefore(nonStressRuns);
        boolean isExhaustiveRunDue = exhaustiveRunsBefore(nonStressRuns + 1) > exhaustiveDone;
        if (isExhaustiveRunDue) {
            return exhaustiveRun(exhaustiveDone);
        }
        long shortRuns = nonStressRuns - exhaustiveDone;
        if (!mutates) {
            return shortRunPlanner.plan(shortRuns, seed);
        }
        long mutantsBefore = shortRuns / MUTATED_ONE_IN;
        boolean isMutantDue = ShortRunPlanner.isLastOfEvery(MUTATED_ONE_IN, shortRuns);
        return isMutantDue ? mutant(number, seed) : shortRunPlanner.plan(shortRuns - mutantsBefore, seed);
    }

    /**
     * Plans a short run that draws single steps. So it is neither a mutant nor an {@link ActivityRun}, which draws
     * whole activities such as a swap-out. {@code index} counts only short runs of this kind.
     */
    public PlannedRun shortRun(long index, long seed) {
        return shortRunPlanner.planSingleSteps(index, seed);
    }

    /** The run with this number in the search for a {@link ShorterFailure}: only random runs, and many stress runs. */
    PlannedRun retry(long number, long seed) {
        boolean isStressRunDue = hasStressRuns() && number % RETRIES_PER_STRESS_RUN == 0;
        long stressTurn = number / RETRIES_PER_STRESS_RUN;
        return isStressRunDue ? stressRun(stressTurn, seed) : shortRunPlanner.plan(number - stressTurn, seed);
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
    private PlannedRun exhaustiveRun(long turn) {
        int index = (int) (turn * PRIME_STRIDE % exhaustiveRuns.size());
        ExhaustiveRun cases = exhaustiveRuns.get(index);
        return new PlannedRun(
                PlannedRun.Origin.EXHAUSTIVE, design, compare, cases.preset(), MAX_STRESS_STEPS, cases::run);
    }

    /**
     * Plans the replay of a seeded bug's steps. If the design uses trylocks, the steps are replayed a second time with
     * busy locks.
     */
    private PlannedRun replay(RunStart start) {
        int passes = design.triesLocks() ? 2 : 1;
        int maxSteps = passes * (start.ops.size() + MAX_SHORT_STEPS);
        return new PlannedRun(PlannedRun.Origin.REPLAY, design, compare, start.preset, maxSteps, run -> {
            start.ops.forEach(run::take);
            if (design.triesLocks()) {
                replayWithBusyLocks(run, start.ops);
            }
            Cleanup.end(run);
        });
    }

    /**
     * Frees everything but the first process, and takes the steps again while the first trylock of each step fails.
     *
     */
    private static void replayWithBusyLocks(LiveRun run, List<Op> ops) {
        MmId first = MmId.of(0);
        MmId survivor = run.machine().alive(first) ? first : null;
        // The steps begin in process 0, so the cleanup must keep that process if it is still alive.
        Cleanup.of(run).appendKeeping(survivor);
        run.withRaces((op, before) -> withFirstTrylockFailing(op));
        ops.forEach(run::takeIfEnabled);
    }

    /**
     * Leaves two kinds of step unchanged. A step that has a race already keeps that race. A step that saves tags must
     * succeed, because the later steps would otherwise have nothing to test.
     */
    private static Op withFirstTrylockFailing(Op op) {
        return op instanceof Raced || op instanceof SavesTags ? op : new Raced(op, new LockRace(1));
    }

    /**
     * Mutates an earlier short run, which may itself be a mutant. Another worker may have executed the earlier run, so
     * the mutant first repeats that run to learn its steps.
     */
    private PlannedRun mutant(long number, long seed) {
        // The mutant's steps are drawn from the seed. Its parent is drawn from ~seed, so that the two are independent.
        RandomNumbers choices = RandomNumbers.of(~seed);
        while (true) {
            // Draw one of the runs between the replays and this run.
            long earlier = choices.nextLong(replays(), number);
            // Runs have consecutive seeds.
            long earlierSeed = seed - (number - earlier);
            PlannedRun parent = run(earlier, earlierSeed);
            // Only a run with a ShortScript can be mutated. For any other run, the loop draws again.
            if (parent.script() instanceof ShortScript script) {
                return mutantOf(parent, script, choices.oneIn(WIDENED_ONE_IN), seed);
            }
        }
    }

    /**
     * Plans a run that varies the parent's steps. If {@code widens} is set and the machine is small, the run may use
     * every operation.
     */
    private PlannedRun mutantOf(PlannedRun parent, ShortScript parentScript, boolean widens, long seed) {
        Preset preset = widens && !ModelSize.isLarge(parent.preset().bounds())
                ? DesignPresets.widened(parent.preset())
                : parent.preset();
        Supplier<List<Op>> stepsOfParent = () -> {
            LiveRun repetition = new LiveRun(parent.boot(RunObserver.NONE)).limitedTo(parent.maxSteps());
            return parentScript.repeatOn(repetition);
        };
        ShortScript script =
                new ShortScript(() -> new Generator(preset), stepsOfParent, seed, shortRunPlanner.testsRejections());
        return new PlannedRun(
                PlannedRun.Origin.MUTATED, design, compare, preset, parent.maxSteps() + MAX_SHORT_STEPS, script);
    }

    /**
     * The first stress run whose machine matches.
     *
     * @throws NoSuchElementException if the design has no such stress run
     */
    public PlannedRun stressRun(Predicate<Preset> wanted, long seed) {
        return IntStream.range(0, stressLaps.runsPerLap())
                .mapToObj(turn -> stressRun(turn, seed))
                .filter(stressRun -> wanted.test(stressRun.preset()))
                .findFirst()
                .orElseThrow();
    }

    /** Plans the stress run that follows {@code turn} other stress runs. */
    private PlannedRun stressRun(long turn, long seed) {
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

    // ---- the default budget

    /** The budget of a default {@code check}, in steps. */
    public long defaultSteps() {
        return randomSteps()
                + exhaustiveRuns.stream()
                        .mapToLong(ExhaustiveRun::expectedSteps)
                        .sum();
    }

    /** The part of the default budget that is not for exhaustive runs. */
    private long randomSteps() {
        // stepCost() is the time of a step, relative to the reference implementation.
        boolean isWrittenInC = design.stepCost() > 1;
        if (isWrittenInC) {
            return STEPS_FOR_C;
        }
        int presets = DesignPresets.supportedBy(Presets.forRandomTests(), design).size();
        return design.hasOnlyHooks() ? Math.max(MIN_STEPS, STEPS_PER_PRESET * presets) : STEPS_FOR_CORE_MM;
    }

    // ---- what a search has covered

    /** Says, for the report, how many seeded bugs a search of so many runs has replayed. */
    public String describeReplays(long runs) {
        return replays() == 0
                ? "no seeded bug replayed"
                : Math.min(runs, replays()) + " of " + Phrases.count(replays(), "seeded bug") + " replayed";
    }

    /** Says, for the report, which stress machines a search of so many runs has tested. */
    public String describeStressRuns(long runs) {
        if (!hasStressRuns()) {
            return "none, since presets were named";
        }
        long stressRuns = stressLaps.runsAmong(Math.max(0, runs - replays()));
        if (stressRuns < stressLaps.runsPerLap()) {
            return "only " + stressRuns + " of " + stressLaps.runsPerLap() + " machines, since the search was short";
        }
        return Phrases.count(stressRuns, "run") + " on " + stressLaps.runsPerLap() + " machines, "
                + StressSize.describe(stressLaps.lap(0));
    }

    /** Says, for the report, which cases a search of so many runs has tested exhaustively. */
    public String describeExhausted(long runs) {
        if (!hasFinishedExhaustiveRuns(runs)) {
            return "only a part of the exhaustive runs, since the search was short";
        }
        List<String> parts = new ArrayList<>();
        if (!exhaustiveRuns.isEmpty()) {
            parts.add(ExhaustiveRun.describe(exhaustiveRuns));
        }
        if (shortRunPlanner.sweepCount() > 0) {
            parts.add("a race of hardware at each PTE write of " + Phrases.count(shortRunPlanner.sweepCount(), "run")
                    + " on a clean folio");
        }
        if (parts.isEmpty()) {
            return !hasStressRuns() ? "nothing, since presets were named" : "nothing";
        }
        return String.join("; ", parts);
    }

    /** Whether a search of so many runs includes all exhaustive runs and all sweeps. */
    private boolean hasFinishedExhaustiveRuns(long runs) {
        long afterReplays = Math.max(0, runs - replays());
        long nonStressRuns = afterReplays - stressLaps.runsAmong(afterReplays);
        long exhaustiveDone = exhaustiveRunsBefore(nonStressRuns);
        long shortRuns = nonStressRuns - exhaustiveDone;
        boolean areSweepsDone = shortRuns >= MAX_SHORT_RUNS_PER_SWEEP * shortRunPlanner.sweepCount();
        return exhaustiveDone >= exhaustiveRuns.size() && areSweepsDone;
    }

    /** Says what a search of so many runs leaves out of a default search, and why. Empty if nothing. */
    public List<String> leftOut(long runs) {
        if (!hasStressRuns()) {
            return List.of("other presets and real sizes, since presets were named");
        }
        boolean isFirstLapDone = stressLaps.runsAmong(Math.max(0, runs - replays())) >= stressLaps.runsPerLap();
        boolean complete = isFirstLapDone && hasFinishedExhaustiveRuns(runs);
        return complete ? List.of() : List.of("some real sizes or exhaustive runs, since the search was short");
    }
}
