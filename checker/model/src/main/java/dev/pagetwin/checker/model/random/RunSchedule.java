package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.design.PresetVariants;
import dev.pagetwin.checker.model.random.ScheduleProgress.RunCounts;
import dev.pagetwin.checker.model.random.generate.ActivityRun;
import dev.pagetwin.checker.model.random.generate.CleanFolioRun;
import dev.pagetwin.checker.model.random.generate.ExhaustiveRun;
import dev.pagetwin.checker.model.random.generate.Generator;
import dev.pagetwin.checker.model.random.generate.PartialFolio;
import dev.pagetwin.checker.model.random.generate.RandomNumbers;
import dev.pagetwin.checker.model.random.generate.StressRun;
import dev.pagetwin.checker.model.random.generate.StressSize;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.FailingRaceFinder;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.spec.id.Cpu;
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
import org.checkerframework.checker.nullness.qual.MonotonicNonNull;

/**
 * Decides what each run of a random search does: first the replays of seeded bugs, and then short runs and their
 * mutants, mixed with {@link StressRun}s and {@link ExhaustiveRun}s. A run depends only on its number, its seed and the
 * design, so the command line, a cluster and JUnit all execute the same runs. Thread-safe.
 */
public final class RunSchedule {
    /** The runs, after the replays, of a check's first turn. */
    public static final int FIRST_SHORT_RUNS = 96;

    /** The first runs after the replays find most mistakes sooner than the exhaustive runs are planned. */
    public static final int RUNS_BEFORE_EXHAUSTIVE = 2 * FIRST_SHORT_RUNS;

    private static final EveryNth MUTANTS = EveryNth.lastOfEvery(4);

    private static final EveryNth ACTIVITY_RUNS = EveryNth.lastOfEvery(5);

    /** Among the runs that are not activity runs. */
    private static final EveryNth FRESH_RUNS = EveryNth.firstOfEvery(3);

    /** Among the continued runs. The rest begin with the steps of a seeded bug. */
    private static final EveryNth PARTIAL_FOLIO_RUNS = EveryNth.lastOfEvery(8);

    private static final int RETRIES_PER_STRESS_RUN = 8;

    /** One in so many mutants may use every operation, even if its parent was restricted to a few. */
    private static final int WIDENED_ONE_IN = 2;

    /** Most races need a CPU that manages the dirty bit in hardware, so only one run in so many gets another. */
    private static final int SOFTWARE_DIRTY_ONE_IN = 4;

    /**
     * Neighbours in the lists of presets and cases are similar. A large prime stride gives variety, and reaches all.
     */
    private static final long PRIME_STRIDE = 100_003;

    /** A run with given steps, such as a replay, may add this many to them. */
    private static final int MAX_SHORT_STEPS = 600;

    /** A generous safety limit, as each activity takes many steps. */
    private static final int MAX_ACTIVITY_RUN_STEPS = 2 * MAX_SHORT_STEPS;

    private static final int MAX_LONG_RUN_STEPS = 48_000;

    /** Arch hooks in Java get this many steps for each preset that applies, but at least {@link #MIN_STEPS}. */
    private static final long STEPS_PER_PRESET = 1_100;

    private static final long MIN_STEPS = 120_000;

    /** A design in C has costlier steps. This covers one lap of stress runs. */
    private static final long STEPS_FOR_C = 100_000;

    /** A design that changes core mm has far more code to test than hooks have, and gets every stress run. */
    private static final long STEPS_FOR_CORE_MM = 600_000;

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

    private final StressLaps stressLaps;

    private final Lazy<List<ExhaustiveRun>> exhaustiveRuns;

    private final Lazy<Long> defaultRandomSteps;

    private final List<RunStart> freshStarts;

    /** If empty, fresh runs take the places of all continued runs and sweeps. */
    private final List<RunStart> bugStarts;

    private final List<RunStart> partialFolioStarts;

    /** Empty unless the design has its own page table code. */
    private final List<CleanFolioRun> sweeps;

    /** Empty for a design that changes core mm, because random single steps test that better. */
    private final List<Preset> activityRunPresets;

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

        Function<Preset, List<Preset>> variants =
                preset -> variesPresets ? PresetVariants.forRandomRuns(preset, design) : List.of(preset);
        this.freshStarts = DesignPresets.supportedBy(presets, design).stream()
                .map(preset -> new RunStart(preset, /* ops= */ List.of(), variants.apply(preset)))
                .toList();
        this.replayStarts = RunStart.ofSeededBugs(design, bugRuns, variants);
        this.bugStarts = isFullSearch ? onSmallMachines(replayStarts) : List.of();
        this.partialFolioStarts = supportedPartialFolios(design, variants);
        boolean hasSweeps = needsSweeps(design, compare) && !bugStarts.isEmpty();
        this.sweeps = hasSweeps ? CleanFolioRun.all(design.cpus()) : List.of();
        this.activityRunPresets = isFullSearch && design.hasOnlyArchHooks() ? ActivityRun.presets(design) : List.of();
        this.stressLaps = new StressLaps(design, /* isEnabled= */ isFullSearch);
        this.defaultRandomSteps = new Lazy<>(() -> stepsForRandomRuns(design));
        this.exhaustiveRuns = new Lazy<>(() -> isFullSearch ? ExhaustiveRun.all(design) : List.of());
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
        return freshStarts.stream().map(start -> start.preset).toList();
    }

    public int replayCount() {
        return replayStarts.size();
    }

    /** {@code number} counts from 0, and {@code seed} is this run's {@link RunBatch#seedOfRun}. */
    public PlannedRun planRun(long number, long seed) {
        if (number < replayCount()) {
            return planReplay(replayStarts.get((int) number));
        }
        // Count the kinds without this run and with it. If it adds a stress run, say, then it is a stress run.
        RunCounts before = countKindsAmongFirst(number);
        RunCounts after = countKindsAmongFirst(number + 1);
        if (after.stressRuns() > before.stressRuns()) {
            return planStressRunNumber(before.stressRuns(), seed);
        }
        if (after.exhaustiveRuns() > before.exhaustiveRuns()) {
            return planExhaustiveRun(before.exhaustiveRuns());
        }
        long shortRunIndex = before.shortRuns();
        boolean hasMutants = scope == Scope.FULL;
        if (!hasMutants) {
            return planShortRun(shortRunIndex, seed);
        }
        if (MUTANTS.selects(shortRunIndex)) {
            return planMutant(number, seed);
        }
        return planShortRun(MUTANTS.othersBefore(shortRunIndex), seed);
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
        int span = Math.max(total, spanOfExhaustiveRuns());
        return Math.min(total, (runs - RUNS_BEFORE_EXHAUSTIVE) * total / span);
    }

    /** The exhaustive runs are spread over so many runs, which the default budget is sure to reach. */
    private int spanOfExhaustiveRuns() {
        if (design.stepCost() > 1) {
            return 400;
        }
        return design.hasOnlyArchHooks() ? 1_000 : 6_000;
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

    // ---- short runs

    /**
     * Short runs other than mutants take turns: {@link ActivityRun}s, fresh runs from boot, and continued runs, which
     * add random steps to a seeded bug's or a {@link PartialFolio}'s. The sweeps ({@link CleanFolioRun}) take the
     * places of the first continued runs.
     */
    private PlannedRun planShortRun(long indexAmongAll, long seed) {
        if (activityRunPresets.isEmpty()) {
            return planShortRunOfSingleSteps(indexAmongAll, seed);
        }
        if (ACTIVITY_RUNS.selects(indexAmongAll)) {
            return planActivityRun(ACTIVITY_RUNS.selectedBefore(indexAmongAll), seed);
        }
        return planShortRunOfSingleSteps(ACTIVITY_RUNS.othersBefore(indexAmongAll), seed);
    }

    /** Neither a mutant nor an {@link ActivityRun}. The index counts only such runs. */
    public PlannedRun planShortRunOfSingleSteps(long indexAmongFreshAndContinued, long seed) {
        if (bugStarts.isEmpty()) {
            return planFromStart(PlannedRun.Origin.FRESH, freshStarts, indexAmongFreshAndContinued, seed);
        }
        if (FRESH_RUNS.selects(indexAmongFreshAndContinued)) {
            return planFromStart(
                    PlannedRun.Origin.FRESH, freshStarts, FRESH_RUNS.selectedBefore(indexAmongFreshAndContinued), seed);
        }
        return planContinuedRunOrSweep(FRESH_RUNS.othersBefore(indexAmongFreshAndContinued), seed);
    }

    private PlannedRun planContinuedRunOrSweep(long indexAmongContinued, long seed) {
        if (indexAmongContinued < sweeps.size()) {
            return planSweep(sweeps.get((int) indexAmongContinued), seed);
        }
        if (partialFolioStarts.isEmpty()) {
            return planFromStart(PlannedRun.Origin.CONTINUED, bugStarts, indexAmongContinued, seed);
        }
        if (PARTIAL_FOLIO_RUNS.selects(indexAmongContinued)) {
            return planFromStart(
                    PlannedRun.Origin.CONTINUED,
                    partialFolioStarts,
                    PARTIAL_FOLIO_RUNS.selectedBefore(indexAmongContinued),
                    seed);
        }
        return planFromStart(
                PlannedRun.Origin.CONTINUED, bugStarts, PARTIAL_FOLIO_RUNS.othersBefore(indexAmongContinued), seed);
    }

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

    /** {@code index} is the number of earlier runs that have used this list of starts. */
    private PlannedRun planFromStart(PlannedRun.Origin origin, List<RunStart> starts, long index, long seed) {
        RandomNumbers choices = choicesApartFromSteps(seed);
        RunStart start = chooseStart(starts, index, choices);
        int variant = choices.nextInt(start.variants.size());
        Preset preset = onRandomCpu(start.variants.get(variant), choices);
        ShortScript script = new ShortScript(() -> start.generator(variant), () -> start.ops, seed, testsRejections());
        return new PlannedRun(origin, design, compare, preset, start.ops.size() + MAX_SHORT_STEPS, script);
    }

    private RunStart chooseStart(List<RunStart> starts, long index, RandomNumbers random) {
        if (!design.onlyStoresSwapTags()) {
            return inRotation(starts, index);
        }
        // Such a design does little without swap. So every second run gets a start that swaps.
        return index % 2 == 1 ? randomStartThatSwaps(starts, random) : inRotation(starts, index / 2);
    }

    /** Neighbours in the list are similar, so the rotation jumps through it to get variety early. */
    private static RunStart inRotation(List<RunStart> starts, long index) {
        return starts.get((int) (index * PRIME_STRIDE % starts.size()));
    }

    /** Falls back to any start if none swaps. */
    private static RunStart randomStartThatSwaps(List<RunStart> starts, RandomNumbers random) {
        List<RunStart> swapping =
                starts.stream().filter(start -> start.swapsOut).toList();
        return random.pick(swapping.isEmpty() ? starts : swapping);
    }

    /** Only core mm rejects steps, so trying invalid ones is pointless for a design with only architecture hooks. */
    private boolean testsRejections() {
        return !design.hasOnlyArchHooks();
    }

    // ---- replays of seeded bugs. Steps that have exposed one faulty design are likely to expose others

    /** If the design uses trylocks, the steps are replayed a second time with busy locks. */
    private PlannedRun planReplay(RunStart start) {
        int passes = design.triesLocks() ? 2 : 1;
        int maxSteps = passes * (start.ops.size() + MAX_SHORT_STEPS);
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

    // ---- mutants and stress runs

    /**
     * A mutant randomly varies the steps of an earlier run, its parent. Another thread or computer may have executed
     * the parent, so a mutant first repeats it to learn its steps.
     */
    private PlannedRun planMutant(long number, long seed) {
        RandomNumbers choices = choicesApartFromSteps(seed);
        while (true) {
            // The first replayCount() runs only replay known bugs.
            long parentNumber = choices.nextLong(replayCount(), number);
            // Runs have consecutive seeds.
            long parentSeed = seed - (number - parentNumber);
            PlannedRun parent = planRun(parentNumber, parentSeed);
            // Only a short run of random single steps can be mutated.
            if (parent.script() instanceof ShortScript parentScript) {
                return planMutantOf(parent, parentScript, presetOfMutant(parent, choices), seed);
            }
        }
    }

    private static Preset presetOfMutant(PlannedRun parent, RandomNumbers choices) {
        if (choices.oneIn(WIDENED_ONE_IN) && !ModelSize.isLarge(parent.preset().bounds())) {
            return PresetVariants.widened(parent.preset());
        }
        return parent.preset();
    }

    private PlannedRun planMutantOf(PlannedRun parent, ShortScript parentScript, Preset preset, long seed) {
        Supplier<List<Op>> stepsOfParent = () -> {
            LiveRun repetition = new LiveRun(parent.boot(RunObserver.NONE)).limitedTo(parent.maxSteps());
            return parentScript.repeatOn(repetition);
        };
        ShortScript script = new ShortScript(() -> new Generator(preset), stepsOfParent, seed, testsRejections());
        int maxSteps = parent.maxSteps() + MAX_SHORT_STEPS;
        return new PlannedRun(PlannedRun.Origin.MUTATED, design, compare, preset, maxSteps, script);
    }

    private PlannedRun planStressRunNumber(long index, long seed) {
        StressSize size = stressLaps.sizeOfRun(index);
        // The first lap keeps each preset's own CPU model, which is the strictest.
        boolean isFirstLap = index < stressLaps.runsPerLap();
        Preset preset = isFirstLap ? size.preset() : onRandomCpu(size.preset(), choicesApartFromSteps(seed));
        return new PlannedRun(
                PlannedRun.Origin.STRESS,
                design,
                compare,
                DesignPresets.withProfileOfDesign(preset, design),
                MAX_LONG_RUN_STEPS,
                run -> new StressRun(size, run, RandomNumbers.of(seed)).run());
    }

    /** A break-before-make level of the design's, with or without hardware dirty bits. */
    private Preset onRandomCpu(Preset preset, RandomNumbers random) {
        if (scope == Scope.ONE_FIXED_PRESET || !preset.runsOnAnyCpu()) {
            return preset;
        }
        Cpu supported = random.pick(design.cpus());
        boolean managesDirty = !random.oneIn(SOFTWARE_DIRTY_ONE_IN);
        return preset.withCpu(new Cpu(supported.bbmLevel(), managesDirty));
    }

    /** Flipping the bits gives another seed, so that a plan's choices are independent of the run's steps. */
    private static RandomNumbers choicesApartFromSteps(long seedOfSteps) {
        return RandomNumbers.of(~seedOfSteps);
    }

    // ---- runs for callers that do not follow the order of the schedule

    /** For {@link ShorterFailure}: only short runs without mutants, and more stress runs than usual. */
    PlannedRun planRetry(long number, long seed) {
        boolean hasStressRuns = stressLaps.runsPerLap() > 0;
        long stressRunIndex = number / RETRIES_PER_STRESS_RUN;
        if (hasStressRuns && number % RETRIES_PER_STRESS_RUN == 0) {
            return planStressRunNumber(stressRunIndex, seed);
        }
        // Close the gaps that the stress runs leave: the retries 7, 9 and 10 are the short runs 7, 8 and 9.
        long shortRunIndex = number - stressRunIndex;
        return planShortRun(shortRunIndex, seed);
    }

    /** @throws NoSuchElementException if the design has no such stress run */
    public PlannedRun planStressRun(Predicate<Preset> wanted, long seed) {
        return IntStream.range(0, stressLaps.runsPerLap())
                .mapToObj(index -> planStressRunNumber(index, seed))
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

    private static long stepsForRandomRuns(Design design) {
        boolean isWrittenInC = design.stepCost() > 1;
        if (isWrittenInC) {
            return STEPS_FOR_C;
        }
        int presets =
                DesignPresets.supportedBy(Presets.forRandomTests(), design).size();
        return design.hasOnlyArchHooks() ? Math.max(MIN_STEPS, STEPS_PER_PRESET * presets) : STEPS_FOR_CORE_MM;
    }

    public ScheduleProgress progressAfter(long runs) {
        RunCounts counts = countKindsAmongFirst(runs);
        boolean isBeforeExhaustive =
                scope == Scope.FULL && counts.exhaustiveRuns() + counts.shortRuns() <= RUNS_BEFORE_EXHAUSTIVE;
        return new ScheduleProgress(
                counts, replayCount(), stressLaps, isBeforeExhaustive ? null : exhaustiveRuns.get(), sweeps.size());
    }

    /** Selects every nth run of a series. For example, {@code lastOfEvery(5)} selects the runs 4, 9, 14 and so on. */
    private record EveryNth(int n, int firstSelected) {
        static EveryNth firstOfEvery(int n) {
            return new EveryNth(n, /* firstSelected= */ 0);
        }

        static EveryNth lastOfEvery(int n) {
            return new EveryNth(n, /* firstSelected= */ n - 1);
        }

        boolean selects(long index) {
            return index % n == firstSelected;
        }

        long selectedBefore(long index) {
            long inCompleteGroups = index / n;
            return index % n > firstSelected ? inCompleteGroups + 1 : inCompleteGroups;
        }

        long othersBefore(long index) {
            return index - selectedBefore(index);
        }
    }

    /** A plan that is made when its turn comes, so that an early failure does not wait for it. Thread-safe. */
    private static final class Lazy<T extends Object> {
        private final Supplier<T> make;
        private volatile @MonotonicNonNull T value;

        Lazy(Supplier<T> make) {
            this.make = make;
        }

        T get() {
            T known = value;
            return known != null ? known : makeOnce();
        }

        private synchronized T makeOnce() {
            if (value == null) {
                value = make.get();
            }
            return value;
        }
    }
}
