package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.design.DesignPresets;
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
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.Observer;
import dev.pagetwin.checker.model.twin.RaceSweep;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.SavesTags;
import dev.pagetwin.spec.op.compound.LockRace;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.state.MmId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Decides what each run of a random search does. A run is one sequence of steps from boot, and depends only on the
 * design, the run's number and its seed. So {@code check}, its workers on a cluster and {@code LockstepContract} all
 * execute the same runs. Thread-safe.
 *
 * <p>A preset is a machine size with a set of allowed operations. A seeded bug is a known bug whose counterexample is
 * shipped with the checker. {@link #run} picks the first of these kinds of run that is due:
 *
 * <ol>
 *   <li>A <em>replay</em> of a seeded bug's steps. All replays come first.
 *   <li>A {@link StressRun} on a machine of realistic size. One pass through all stress machines is a <em>lap</em>.
 *   <li>An {@link ExhaustiveRun}, which tries every case of one kind. Each is due once, early in the search.
 *   <li>A <em>short run</em> on a small machine. Most runs are of this kind.
 * </ol>
 *
 * <p>Short runs rotate through these sources of steps:
 *
 * <ul>
 *   <li>a <em>mutant</em> varies the steps of an earlier short run;
 *   <li>an {@link ActivityRun} makes random whole calls;
 *   <li>a <em>fresh</em> run takes random steps from boot;
 *   <li>a <em>continued</em> run varies the steps of a seeded bug or of a {@link PartialFolio};
 *   <li>a <em>sweep</em> is a {@link CleanFolioRun}, which tries a hardware race at each PTE write.
 * </ul>
 *
 * <p>Each level of this choice takes its own runs out of the numbering, and passes the index among the remaining runs
 * on to the next level. Every run ends by reading back and freeing all memory.
 *
 * <p>The mix depends on the design. Some designs are only hooks that the reference's core mm code calls. Others change
 * core mm itself, and need more testing.
 */
public final class RunSchedule {
    /** One in so many short runs starts from boot. */
    private static final int FRESH_ONE_IN = 3;

    /** One in so many short runs is an {@link ActivityRun}. */
    private static final int WHOLE_CALLS_ONE_IN = 5;

    /** One in so many runs that continue given steps starts from a {@link PartialFolio}. */
    private static final int PARTIAL_FOLIO_ONE_IN = 8;

    /** One in so many short runs mutates an earlier one. */
    private static final int MUTATED_ONE_IN = 4;

    /** One in so many mutants may use every operation, whatever the preset of its parent allows. */
    private static final int WIDENED_ONE_IN = 2;

    private static final int MAX_SHORT_STEPS = 600;
    private static final int MAX_STRESS_STEPS = 48_000;

    

    /** In the search for a {@link ShorterFailure}, one in so many runs is a stress run. */
    private static final int RETRIES_PER_STRESS_RUN = 8;

    /** The exhaustive runs are spread evenly over so many runs, not counting replays and stress runs. */
    private static final int EXHAUSTIVE_RUN_SPAN = 600;

    /** The default budget is so many steps for each preset that applies, but at least {@link #MIN_STEPS}. */
    private static final long STEPS_PER_PRESET = 1_100;

    private static final long MIN_STEPS = 120_000;

    /** The default budget for a design written in C, whose steps cost more. It covers one lap of stress runs. */
    private static final long STEPS_FOR_C = 100_000;

    /** A design that changes core mm has far more code to test than hooks have, and gets every stress run. */
    private static final long STEPS_FOR_CORE_MM = 600_000;

    /** Adjacent entries of our lists are alike, so runs step through a list by this prime to get variety early. */
    private static final long PRIME_STRIDE = 100_003;

    /** Until all sweeps are done, at least one in so many short runs is a sweep. */
    private static final long MAX_SHORT_RUNS_PER_SWEEP = 3;

    private final Design design;
    private final Compare compare;

    /** One start without steps for each preset that applies to the design. */
    private final List<Start> freshStarts;

    /** One start for each seeded bug that applies to the design. */
    private final List<Start> replayStarts;

    /** The seeded bugs whose steps short runs vary: those on small machines, and none unless the search is full. */
    private final List<Start> continuedStarts;
    private final List<Start> partialFolios;

    /** The sweeps, for a design with page tables of its own. They take the place of the first continued runs. */
    private final List<CleanFolioRun> sweeps;

    private final StressLaps stressLaps;

    private final List<ExhaustiveRun> exhaustiveRuns;

    /**
     * The machines of the {@link ActivityRun}s. Empty for a design that changes core mm, which gains more from the
     * variety of single steps.
     */
    private final List<Preset> wholeCallPresets;

    /** Whether runs may use another CPU model than their preset names. */
    private final boolean variesCpu;

    /** Whether there are mutants. A mutant may leave its preset, so there are none if the user named presets. */
    private final boolean mutates;

    /**
     * Plans a search of only fresh runs in one preset, which is used exactly as it is given.
     *
     * @throws BadInput if the preset does not apply to the design
     */
    static RunSchedule ofExactly(Design design, Compare compare, Preset preset) {
        return new RunSchedule(design, compare, List.of(preset), List.of(), /* usesPresetsAsGiven= */ true, /* isFullSearch= */ false);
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
        Function<Preset, List<Preset>> variants =
                preset -> usesPresetsAsGiven ? List.of(preset) : DesignPresets.forRandomRuns(preset, design);
        this.variesCpu = !usesPresetsAsGiven;
        this.mutates = isFullSearch;

        this.design = design;
        this.compare = compare;
        this.freshStarts = DesignPresets.applying(presets, design).stream()
                .map(preset -> new Start(preset, List.of(), variants.apply(preset)))
                .toList();
        this.replayStarts = replayStarts(design, bugRuns, variants);
        this.continuedStarts = isFullSearch
                ? replayStarts.stream()
                        .filter(start -> !ModelSize.isLarge(start.preset.bounds()))
                        .toList()
                : List.of();
        this.partialFolios = PartialFolio.all().stream()
                .filter(start -> design.skipReason(start.preset().bounds()) == null)
                .map(start -> new Start(start.preset(), start.ops(), variants.apply(start.preset())))
                .toList();
        boolean hasOwnPageTables = design.cpus().size() > 1;
        boolean hasSweeps = hasOwnPageTables && !continuedStarts.isEmpty() && compare != Compare.RESULTS;
        this.sweeps = hasSweeps ? CleanFolioRun.all(design.cpus()) : List.of();
        this.stressLaps = new StressLaps(design, /* isEnabled= */ isFullSearch);
        this.exhaustiveRuns = isFullSearch ? ExhaustiveRun.all(design) : List.of();
        this.wholeCallPresets = isFullSearch && design.hasOnlyHooks() ? ActivityRun.presets(design) : List.of();
    }

    /**
     * One start for each seeded bug that applies to the design. Those whose preset suits the design without changes
     * come first, because a failure reads best there.
     */
    private static List<Start> replayStarts(
            Design design, List<SeededBugRun> bugRuns, Function<Preset, List<Preset>> variants) {
        List<Start> unchanged = new ArrayList<>();
        List<Start> adapted = new ArrayList<>();
        for (SeededBugRun bugRun : bugRuns) {
            if (design.skipReason(bugRun.preset().bounds()) != null) {
                continue;
            }
            Preset fitted = DesignPresets.fitting(bugRun.preset(), design);
            Start start = new Start(fitted, bugRun.ops(), variants.apply(bugRun.preset()));
            if (fitted.equals(bugRun.preset())) {
                unchanged.add(start);
            } else {
                adapted.add(start);
            }
        }
        List<Start> starts = new ArrayList<>(unchanged);
        starts.addAll(adapted);
        return List.copyOf(starts);
    }

    /** A preset, and the steps with which runs in it begin. */
    private static final class Start {
        private final Preset preset;
        private final List<Op> ops;
        private final boolean swapsOut;

        /** The variations of the preset, such as other page sizes, among which each run chooses one. */
        private final List<Preset> variants;

        /** The generator of each variant, by its index. Created on first use. */
        private final Map<Integer, Generator> generators = new ConcurrentHashMap<>();

        Start(Preset preset, List<Op> ops, List<Preset> variants) {
            this.preset = preset;
            this.ops = ops;
            this.swapsOut = preset.swapsOut();
            this.variants = new ArrayList<>(variants);
            if (!ops.isEmpty() && !ModelSize.isLarge(preset.bounds())) {
                // Given steps may also be continued with every operation, on a slightly larger machine.
                this.variants.add(DesignPresets.widened(variants.get(0)));
            }
        }

        Generator generator(int variant) {
            return generators.computeIfAbsent(variant, index -> new Generator(variants.get(index)));
        }
    }

    /** A schedule for the same design, without seeded bugs' runs and stress runs. */
    public RunSchedule onlyFromBootIn(List<Preset> presets) {
        return new RunSchedule(design, compare, presets, List.of());
    }

    public Design design() {
        return design;
    }

    public Compare compare() {
        return compare;
    }

    /** The presets of the runs from boot. */
    public List<Preset> presets() {
        return freshStarts.stream().map(start -> start.preset).toList();
    }

    /** The number of seeded bugs that apply. The runs below this number replay them. */
    public int replays() {
        return replayStarts.size();
    }

    /** Says, for the report, how many seeded bugs a search of so many runs has replayed. */
    public String describeReplays(long runs) {
        return replays() == 0
                ? "no seeded bug replayed"
                : Math.min(runs, replays()) + " of " + Phrases.count(replays(), "seeded bug") + " replayed";
    }

    /** Says, for the report, which stress machines a search of so many runs has tested. */
    public String describeStressRuns(long runs) {
        if (stressLaps.runsPerLap() == 0) {
            return "none, since presets were named";
        }
        long stressRuns = stressLaps.runsAmong(Math.max(0, runs - replays()));
        if (stressRuns < stressLaps.runsPerLap()) {
            return "only " + stressRuns + " of " + stressLaps.runsPerLap() + " machines, since the search was short";
        }
        return Phrases.count(stressRuns, "run") + " on " + stressLaps.runsPerLap() + " machines, " + StressSize.describe(stressLaps.lap(0));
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
            return newShortRun(shortRuns, seed);
        }
        return isLastOfEvery(MUTATED_ONE_IN, shortRuns)
                ? mutant(number, seed)
                : newShortRun(shortRuns - shortRuns / MUTATED_ONE_IN, seed);
    }

    /** Whether an index, counted from 0, is the last of its group when indexes are taken in groups of this size. */
    private static boolean isLastOfEvery(int groupSize, long index) {
        return index % groupSize == groupSize - 1;
    }

    /** Plans a short run that is not a mutant. {@code shortRuns} such runs came before it. */
    private PlannedRun newShortRun(long shortRuns, long seed) {
        if (wholeCallPresets.isEmpty()) {
            return shortRun(shortRuns, seed);
        }
        long wholeCallRuns = shortRuns / WHOLE_CALLS_ONE_IN;
        return isLastOfEvery(WHOLE_CALLS_ONE_IN, shortRuns)
                ? wholeCallsRun(wholeCallRuns, seed)
                : shortRun(shortRuns - wholeCallRuns, seed);
    }

    /** The run with this number in the search for a {@link ShorterFailure}: only random runs, and many stress runs. */
    PlannedRun retry(long number, long seed) {
        return stressLaps.runsPerLap() > 0 && number % RETRIES_PER_STRESS_RUN == 0
                ? stressRun(number / RETRIES_PER_STRESS_RUN, seed)
                : newShortRun(number - number / RETRIES_PER_STRESS_RUN, seed);
    }

    private PlannedRun wholeCallsRun(long number, long seed) {
        Preset preset = wholeCallPresets.get((int) (number % wholeCallPresets.size()));
        return new PlannedRun(
                PlannedRun.Origin.FRESH,
                design,
                compare,
                preset,
                2 * MAX_SHORT_STEPS,
                run -> new ActivityRun(run, RandomNumbers.of(seed)).run());
    }

    /** The number of exhaustive runs among the first runs, where replays and stress runs are not counted. */
    private long exhaustiveRunsBefore(long nonStressRuns) {
        int total = exhaustiveRuns.size();
        int span = Math.max(total, EXHAUSTIVE_RUN_SPAN);
        return Math.min(total, nonStressRuns * total / span);
    }

    private PlannedRun exhaustiveRun(long number) {
        ExhaustiveRun cases = exhaustiveRuns.get((int) (number * PRIME_STRIDE % exhaustiveRuns.size()));
        return new PlannedRun(
                PlannedRun.Origin.EXHAUSTIVE, design, compare, cases.preset(), MAX_STRESS_STEPS, cases::run);
    }

    /** The budget of a default {@code check}, in steps. */
    public long defaultSteps() {
        return randomSteps()
                + exhaustiveRuns.stream().mapToLong(ExhaustiveRun::expectedSteps).sum();
    }

    private long randomSteps() {
        if (design.stepCost() > 1) {
            return STEPS_FOR_C;
        }
        int presets = DesignPresets.applying(Presets.forRandomTests(), design).size();
        return design.hasOnlyHooks() ? Math.max(MIN_STEPS, STEPS_PER_PRESET * presets) : STEPS_FOR_CORE_MM;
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
        if (!sweeps.isEmpty()) {
            parts.add("a race of hardware at each PTE write of " + Phrases.count(sweeps.size(), "run")
                    + " on a clean folio");
        }
        if (parts.isEmpty()) {
            return stressLaps.runsPerLap() == 0 ? "nothing, since presets were named" : "nothing";
        }
        return String.join("; ", parts);
    }

    /** Whether a search of so many runs includes all exhaustive runs and all sweeps. */
    private boolean hasFinishedExhaustiveRuns(long runs) {
        long turns = Math.max(0, runs - replays());
        long nonStressRuns = turns - stressLaps.runsAmong(turns);
        long exhaustiveDone = exhaustiveRunsBefore(nonStressRuns);
        return exhaustiveDone >= exhaustiveRuns.size() && nonStressRuns - exhaustiveDone >= MAX_SHORT_RUNS_PER_SWEEP * sweeps.size();
    }

    /** Says what a search of so many runs leaves out of a default search, and why. Empty if nothing. */
    public List<String> leftOut(long runs) {
        if (stressLaps.runsPerLap() == 0) {
            return List.of("other presets and real sizes, since presets were named");
        }
        boolean complete = stressLaps.runsAmong(Math.max(0, runs - replays())) >= stressLaps.runsPerLap() && hasFinishedExhaustiveRuns(runs);
        return complete ? List.of() : List.of("some real sizes or exhaustive runs, since the search was short");
    }

    /** Plans a fresh run, a continued run or a sweep. {@code shortRuns} runs of these three kinds came before it. */
    public PlannedRun shortRun(long shortRuns, long seed) {
        if (continuedStarts.isEmpty()) {
            return shortRun(PlannedRun.Origin.FRESH, freshStarts, shortRuns, seed);
        }
        long freshRuns = shortRuns / FRESH_ONE_IN;
        if (shortRuns % FRESH_ONE_IN == 0) {
            return shortRun(PlannedRun.Origin.FRESH, freshStarts, freshRuns, seed);
        }
        long continuedRuns = shortRuns - freshRuns - 1;
        if (continuedRuns < sweeps.size()) {
            return sweep(sweeps.get((int) continuedRuns), seed);
        }
        if (partialFolios.isEmpty()) {
            return shortRun(PlannedRun.Origin.CONTINUED, continuedStarts, continuedRuns, seed);
        }
        long partialRuns = continuedRuns / PARTIAL_FOLIO_ONE_IN;
        return isLastOfEvery(PARTIAL_FOLIO_ONE_IN, continuedRuns)
                ? shortRun(PlannedRun.Origin.CONTINUED, partialFolios, partialRuns, seed)
                : shortRun(PlannedRun.Origin.CONTINUED, continuedStarts, continuedRuns - partialRuns, seed);
    }

    private PlannedRun sweep(CleanFolioRun calls, long seed) {
        Preset preset = DesignPresets.fitting(calls.preset(), design);
        return new PlannedRun(
                PlannedRun.Origin.SWEEP,
                design,
                compare,
                preset,
                MAX_SHORT_STEPS,
                run -> calls.run(run, new RaceSweep(preset.bounds(), design, compare), RandomNumbers.of(seed)));
    }

    

    /** Plans the replay of a seeded bug's steps. A design that uses trylocks takes them twice. */
    private PlannedRun replay(Start start) {
        int maxSteps = (design.triesLocks() ? 2 : 1) * (start.ops.size() + MAX_SHORT_STEPS);
        return new PlannedRun(PlannedRun.Origin.REPLAY, design, compare, start.preset, maxSteps, run -> {
            start.ops.forEach(run::take);
            if (design.triesLocks()) {
                replayWithBusyLocks(run, start.ops);
            }
            Cleanup.end(run);
        });
    }

    /**
     * Frees everything, and takes the steps again while the first trylock of each step fails. Steps that save tags are
     * spared: a save that fails would leave the later steps nothing to test.
     */
    private static void replayWithBusyLocks(LiveRun run, List<Op> ops) {
        MmId first = MmId.of(0);
        Cleanup.of(run).appendKeeping(run.machine().alive(first) ? first : null);
        run.withRaces(
                (op, before) -> op instanceof Raced || op instanceof SavesTags ? op : new Raced(op, new LockRace(1)));
        ops.forEach(run::takeIfEnabled);
    }

    /** Plans a random run from one of the starts. {@code turn} runs have used this list of starts before. */
    private PlannedRun shortRun(PlannedRun.Origin origin, List<Start> starts, long turn, long seed) {
        // The script draws from the seed itself, so the plan draws from its complement to be independent of it.
        RandomNumbers choices = RandomNumbers.of(~seed);
        Start start = chooseStart(starts, turn, choices);
        int variant = choices.nextInt(start.variants.size());
        Preset preset = onRandomCpu(start.variants.get(variant), choices);
        ShortScript script = new ShortScript(() -> start.generator(variant), () -> start.ops, seed, testsRejections());
        return new PlannedRun(origin, design, compare, preset, start.ops.size() + MAX_SHORT_STEPS, script);
    }

    /**
     * Mutates an earlier short run, which may itself be a mutant. Another worker may have had that run, so the mutant
     * repeats it to learn its steps.
     */
    private PlannedRun mutant(long number, long seed) {
        RandomNumbers choices = RandomNumbers.of(~seed);
        while (true) {
            long earlier = choices.nextLong(replays(), number);
            PlannedRun parent = run(earlier, seed - (number - earlier));
            if (parent.script() instanceof ShortScript script) {
                return mutantOf(parent, script, choices.oneIn(WIDENED_ONE_IN), seed);
            }
        }
    }

    private PlannedRun mutantOf(PlannedRun parent, ShortScript parentScript, boolean widens, long seed) {
        Preset preset = widens && !ModelSize.isLarge(parent.preset().bounds())
                ? DesignPresets.widened(parent.preset())
                : parent.preset();
        ShortScript script = new ShortScript(
                () -> new Generator(preset),
                () -> parentScript.repeatOn(new LiveRun(parent.boot(Observer.NONE)).limitedTo(parent.maxSteps())),
                seed,
                testsRejections());
        return new PlannedRun(
                PlannedRun.Origin.MUTATED, design, compare, preset, parent.maxSteps() + MAX_SHORT_STEPS, script);
    }

    /** Whether runs also try steps that must be rejected. Pointless for hooks, which cannot change what is rejected. */
    private boolean testsRejections() {
        return !design.hasOnlyHooks();
    }

    /**
     * Returns the preset with a random CPU model, if that may vary. Three runs in four get a CPU that manages the dirty
     * bit in hardware, because most races need one.
     */
    private Preset onRandomCpu(Preset preset, RandomNumbers random) {
        if (!variesCpu || !preset.runsOnAnyCpu()) {
            return preset;
        }
        return preset.on(new Cpu(random.pick(design.cpus()).bbmLevel(), /* managesDirty= */ !random.oneIn(4)));
    }

    /**
     * Chooses the starts in rotation. A design that is only a store of saved tags does little without swap, so every
     * second run of such a design gets a random start whose preset swaps.
     */
    private Start chooseStart(List<Start> starts, long turn, RandomNumbers random) {
        if (design.isStore() && turn % 2 == 1) {
            List<Start> swapping =
                    starts.stream().filter(start -> start.swapsOut).toList();
            return random.pick(swapping.isEmpty() ? starts : swapping);
        }
        long position = design.isStore() ? turn / 2 : turn;
        return starts.get((int) (position * PRIME_STRIDE % starts.size()));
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
        // The first lap keeps the preset's own CPU model, which is the strictest.
        Preset preset = turn < stressLaps.runsPerLap() ? size.preset() : onRandomCpu(size.preset(), RandomNumbers.of(~seed));
        return new PlannedRun(
                PlannedRun.Origin.STRESS,
                design,
                compare,
                DesignPresets.fitting(preset, design),
                MAX_STRESS_STEPS,
                run -> new StressRun(size, run, RandomNumbers.of(seed)).run());
    }

    
}
