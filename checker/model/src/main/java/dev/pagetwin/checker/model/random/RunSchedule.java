package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.design.PresetVariants;
import dev.pagetwin.checker.model.random.ScheduleProgress.RunCounts;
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
import java.util.List;
import java.util.NoSuchElementException;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Decides what each run of a random search does: first the replays of seeded bugs, and then short runs and their
 * mutants, mixed with {@link StressRun}s and {@link ExhaustiveRun}s. A run depends only on its number, its seed and the
 * design, so the command line, a cluster and JUnit all execute the same runs. Thread-safe.
 */
public final class RunSchedule {
    private static final EveryNth MUTANTS = EveryNth.lastOfEvery(4);

    /** A run with given steps, such as a replay, may add this many to them. */
    static final int MAX_SHORT_STEPS = 600;

    static final int MAX_LONG_RUN_STEPS = 48_000;

    private static final int RETRIES_PER_STRESS_RUN = 8;

    /** The runs, after the replays, of a check's first turn. */
    public static final int FIRST_SHORT_RUNS = 96;

    /** The first runs after the replays find most mistakes sooner than the exhaustive runs are planned. */
    public static final int RUNS_BEFORE_EXHAUSTIVE = 2 * FIRST_SHORT_RUNS;

    /**
     * Neighbours in the lists of presets and cases are similar. A large prime stride gives variety, and reaches all.
     */
    static final long PRIME_STRIDE = 100_003;

    private enum Scope {
        /** Only runs of random steps from boot, in one preset whose sizes and CPU never vary. */
        ONE_FIXED_PRESET,
        /** Replays and fresh runs. No mutants, because they may use operations that the named presets do not allow. */
        NAMED_PRESETS,
        /** All kinds of run. */
        FULL
    }

    private final Design design;
    private final Compare compare;
    private final Scope scope;

    private final List<RunStart> replayStarts;

    private final RunStartPlanner startPlanner;
    private final ShortRunPlanner shortRunPlanner;
    private final StressRunPlanner stressRunPlanner;

    private final StressLaps stressLaps;

    private final Lazy<List<ExhaustiveRun>> exhaustiveRuns;

    private final Lazy<Long> defaultRandomSteps;

    /** @throws BadInput if the preset does not apply to the design */
    static RunSchedule forSinglePreset(Design design, Compare compare, Preset preset) {
        return new RunSchedule(design, compare, List.of(preset), /* bugRuns= */ List.of(), Scope.ONE_FIXED_PRESET);
    }

    public static RunSchedule forPresetsMatching(Design design, Compare compare, Predicate<Preset> isRelevant) {
        List<SeededBugRun> bugRuns = SeededBugRun.committed().stream()
                .filter(bugRun -> isRelevant.test(bugRun.preset()))
                .toList();
        List<Preset> presets =
                Presets.forRandomTests().stream().filter(isRelevant).toList();
        return new RunSchedule(design, compare, presets, bugRuns, Scope.FULL);
    }

    /**
     * Leaves out what does not apply to the design. Only {@link Presets#forRandomTests} get all kinds of run.
     *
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

    public RunSchedule forOtherPresetsWithoutReplays(List<Preset> presets) {
        return new RunSchedule(design, compare, presets, /* bugRuns= */ List.of());
    }

    public Design design() {
        return design;
    }

    public Compare compare() {
        return compare;
    }

    public List<Preset> presets() {
        return shortRunPlanner.presets();
    }

    public int replayCount() {
        return replayStarts.size();
    }

    /** {@code number} counts from 0, and {@code seed} is this run's {@link RunBatch#seedOfRun}. */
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

    private RunCounts countKindsAmongFirst(long runs) {
        long replays = Math.min(runs, replayCount());
        long stressRuns = stressLaps.stressRunsAmongFirst(runs - replays);
        long remaining = runs - replays - stressRuns;
        long exhaustive = exhaustiveRunsAmongFirst(remaining);
        return new RunCounts(replays, stressRuns, exhaustive, /* shortRuns= */ remaining - exhaustive);
    }

    /** {@code runs} counts no replays and no stress runs. */
    private long exhaustiveRunsAmongFirst(long runs) {
        if (runs <= RUNS_BEFORE_EXHAUSTIVE) {
            return 0;
        }
        int total = exhaustiveRuns.get().size();
        int span = Math.max(total, DefaultStepBudget.spanOfExhaustiveRuns(design));
        return Math.min(total, (runs - RUNS_BEFORE_EXHAUSTIVE) * total / span);
    }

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

    /** Neither a mutant nor an {@link ActivityRun}. {@code index} counts only such runs. */
    public PlannedRun planShortRunOfSingleSteps(long index, long seed) {
        return shortRunPlanner.planWithoutActivityRuns(index, seed);
    }

    /** For {@link ShorterFailure}: only short runs without mutants, and more stress runs than usual. */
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

    /** @throws NoSuchElementException if the design has no such stress run */
    public PlannedRun planStressRun(Predicate<Preset> wanted, long seed) {
        return IntStream.range(0, stressLaps.runsPerLap())
                .mapToObj(index -> stressRunPlanner.plan(index, seed))
                .filter(stressRun -> wanted.test(stressRun.preset()))
                .findFirst()
                .orElseThrow();
    }

    // ---- the budget, and what it has covered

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

    /** Plans the replays of seeded bugs. Steps that have exposed one faulty design are likely to expose others. */
    private static final class BugReplayPlanner {
        private BugReplayPlanner() {}

        /** If the design uses trylocks, the steps are replayed a second time with busy locks. */
        static PlannedRun plan(Design design, Compare compare, RunStart start) {
            int passes = design.triesLocks() ? 2 : 1;
            int maxSteps = passes * (start.ops.size() + RunSchedule.MAX_SHORT_STEPS);
            return new PlannedRun(PlannedRun.Origin.REPLAY, design, compare, start.preset, maxSteps, run -> {
                start.ops.forEach(run::take);
                if (design.triesLocks()) {
                    replayWithBusyLocks(run, start.ops);
                }
                Cleanup.appendTo(run);
            });
        }

        private static void replayWithBusyLocks(LiveRun run, List<Op> ops) {
            MmId first = MmId.of(0);
            MmId survivor = run.machine().alive(first) ? first : null;
            // The steps begin in process 0, so the cleanup must keep that process if it is still alive.
            Cleanup.withoutRandomChoices(run).appendWithSurvivor(survivor);
            run.withRaces((op, _) -> withFirstTrylockFailing(op));
            ops.forEach(run::takeIfEnabled);
        }

        /** A step that saves tags must succeed, because the later steps would otherwise have nothing to test. */
        private static Op withFirstTrylockFailing(Op op) {
            return op instanceof Raced || op instanceof SavesTags ? op : new Raced(op, new LockRace(1));
        }
    }

    /** Computes how many steps a random search takes if the user gives no budget. */
    private static final class DefaultStepBudget {
        /** Arch hooks in Java get this many steps for each preset that applies, but at least {@link #MIN_STEPS}. */
        private static final long STEPS_PER_PRESET = 1_100;

        private static final long MIN_STEPS = 120_000;

        /** A design in C has costlier steps. This covers one lap of stress runs. */
        private static final long STEPS_FOR_C = 100_000;

        /** A design that changes core mm has far more code to test than hooks have, and gets every stress run. */
        private static final long STEPS_FOR_CORE_MM = 600_000;

        private DefaultStepBudget() {}

        /** The exhaustive runs are spread over so many runs, which the default budget is sure to reach. */
        static int spanOfExhaustiveRuns(Design design) {
            if (design.stepCost() > 1) {
                return 400;
            }
            return design.hasOnlyArchHooks() ? 1_000 : 6_000;
        }

        static long stepsForRandomRuns(Design design) {
            boolean isWrittenInC = design.stepCost() > 1;
            if (isWrittenInC) {
                return STEPS_FOR_C;
            }
            int presets =
                    DesignPresets.supportedBy(Presets.forRandomTests(), design).size();
            return design.hasOnlyArchHooks() ? Math.max(MIN_STEPS, STEPS_PER_PRESET * presets) : STEPS_FOR_CORE_MM;
        }
    }

    /**
     * Plans mutants: runs that randomly vary the steps of an earlier run, their parent. Another thread or computer may
     * have executed the parent, so a mutant first repeats it to learn its steps.
     */
    private record MutantPlanner(RunSchedule schedule, boolean testsRejections) {
        /** One in so many mutants may use every operation, even if its parent was restricted to a few. */
        private static final int WIDENED_ONE_IN = 2;

        PlannedRun plan(long number, long seed) {
            // The steps are drawn from the seed and the parent from ~seed, so that the two are independent.
            RandomNumbers choices = RandomNumbers.of(~seed);
            while (true) {
                // The first replayCount() runs only replay known bugs.
                long parentNumber = choices.nextLong(schedule.replayCount(), number);
                // Runs have consecutive seeds.
                long parentSeed = seed - (number - parentNumber);
                PlannedRun parent = schedule.planRun(parentNumber, parentSeed);
                // Only a short run of random single steps can be mutated.
                if (parent.script() instanceof ShortScript parentScript) {
                    return planMutantOf(parent, parentScript, choosePreset(parent, choices), seed);
                }
            }
        }

        private static Preset choosePreset(PlannedRun parent, RandomNumbers choices) {
            if (choices.oneIn(WIDENED_ONE_IN)
                    && !ModelSize.isLarge(parent.preset().bounds())) {
                return PresetVariants.widened(parent.preset());
            }
            return parent.preset();
        }

        private PlannedRun planMutantOf(PlannedRun parent, ShortScript parentScript, Preset preset, long seed) {
            Supplier<List<Op>> stepsOfParent = () -> {
                LiveRun repetition = new LiveRun(parent.boot(RunObserver.NONE)).limitedTo(parent.maxSteps());
                return parentScript.repeatOn(repetition);
            };
            ShortScript script = new ShortScript(() -> new Generator(preset), stepsOfParent, seed, testsRejections);
            int maxSteps = parent.maxSteps() + RunSchedule.MAX_SHORT_STEPS;
            return new PlannedRun(
                    PlannedRun.Origin.MUTATED, schedule.design(), schedule.compare(), preset, maxSteps, script);
        }
    }

    private record StressRunPlanner(Design design, Compare compare, StressLaps laps, CpuChooser cpuChooser) {
        PlannedRun plan(long index, long seed) {
            StressSize size = laps.sizeOfRun(index);
            // The first lap keeps each preset's own CPU model, which is the strictest.
            boolean isFirstLap = index < laps.runsPerLap();
            Preset preset = isFirstLap ? size.preset() : onRandomCpu(size.preset(), seed);
            Preset fittedToDesign = DesignPresets.withProfileOfDesign(preset, design);
            return new PlannedRun(
                    PlannedRun.Origin.STRESS,
                    design,
                    compare,
                    fittedToDesign,
                    RunSchedule.MAX_LONG_RUN_STEPS,
                    run -> new StressRun(size, run, RandomNumbers.of(seed)).run());
        }

        private Preset onRandomCpu(Preset preset, long seedOfSteps) {
            // Flipping the bits gives another seed, so that the choice of the CPU is independent of the steps.
            long seedOfCpu = ~seedOfSteps;
            return cpuChooser.onRandomCpu(preset, RandomNumbers.of(seedOfCpu));
        }
    }
}
