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
 * What each run of a random search does. {@code check}, its workers on a cluster and {@code LockstepContract} all
 * follow it. A run depends only on the design, its number and its seed. Thread-safe.
 *
 * <p>The first runs replay the steps of each seeded bug once. Then short runs from boot alternate with runs that
 * continue such steps, and with mutants of earlier short runs. Now and then there is a {@link StressRun} or an
 * {@link ExhaustiveRun}. Every run ends by reading back and freeing all.
 */
public final class RunSchedule {
    /** One in so many short runs starts from boot. */
    private static final int FRESH_ONE_IN = 3;

    /** One in so many short runs is a history of whole calls. */
    private static final int WHOLE_CALLS_ONE_IN = 5;

    /** One in so many runs that continue given steps starts from a {@link PartialFolio}. */
    private static final int PARTIAL_FOLIO_ONE_IN = 8;

    /** One in so many short runs mutates an earlier one. */
    private static final int MUTATED_ONE_IN = 4;

    /** One in so many mutants may use every operation, whatever the preset of its parent allows. */
    private static final int WIDENED_ONE_IN = 2;

    private static final int MAX_SHORT_STEPS = 600;
    private static final int MAX_STRESS_STEPS = 48_000;

    /** Each size of stress run comes within so many runs. For hooks, these lie within the first 1,000 runs. */
    private static final int FIRST_LAP = 700;

    /**
     * A change to core mm is most likely wrong in some interleaving, so short runs come first. Hooks are few, and soon
     * covered.
     */
    private static final int RUNS_BEFORE_STRESS_RUNS_OF_CORE_MM = 3_000;

    /** Later stress runs are rarer, since each costs as much as dozens of short runs. */
    private static final int RUNS_PER_LATER_STRESS_RUN = 600;

    private static final int RETRIES_PER_STRESS_RUN = 8;

    /**
     * The exhaustive runs lie among so many of the runs that are neither replays nor stress runs, and so within the
     * first lap.
     */
    private static final int TURNS_WITH_EXHAUSTIVE_RUNS = 600;

    /** The default budget is so many steps for each preset that applies, but at least {@link #MIN_STEPS}. */
    private static final long STEPS_PER_PRESET = 1_100;

    private static final long MIN_STEPS = 120_000;
    private static final long STEPS_FOR_C = 100_000;

    /** A design that changes core mm has far more code to test than hooks have, and gets every stress run. */
    private static final long STEPS_FOR_CORE_MM = 600_000;

    private static final long PRIME = 100_003;

    private final Design design;
    private final Compare compare;
    private final List<Start> fresh;
    private final List<Start> replayed;
    private final List<Start> continued;
    private final List<Start> partialFolios;

    /** For a design with page tables of its own. These take the first turns of {@link #continued}. */
    private final List<CleanFolioRun> sweeps;

    private final int stressSizes;

    /** The machines of the stress runs that apply to the design, by lap. */
    private final Map<Long, List<StressSize>> laps = new ConcurrentHashMap<>();

    private final List<ExhaustiveRun> exhaustive;

    /**
     * The machines of the {@link ActivityRun}s. A change to core mm needs the variety of single steps more, and gets
     * none.
     */
    private final List<Preset> wholeCalls;

    private final boolean variesCpu;

    /** A mutant may leave its preset, so there are none if presets were named. */
    private final boolean mutates;

    /**
     * Runs from boot in one preset, exactly as it is given.
     *
     * @throws BadInput if the preset does not apply to the design
     */
    static RunSchedule ofExactly(Design design, Compare compare, Preset preset) {
        return new RunSchedule(design, compare, List.of(preset), List.of(), /* exact= */ true, /* whole= */ false);
    }

    /** The whole search, with its short runs only in the presets and seeded bugs' runs that matter to a design. */
    public static RunSchedule focused(Design design, Compare compare, Predicate<Preset> matters) {
        List<SeededBugRun> bugRuns = SeededBugRun.committed().stream()
                .filter(bugRun -> matters.test(bugRun.preset()))
                .toList();
        return new RunSchedule(
                design,
                compare,
                Presets.forRandomTests().stream().filter(matters).toList(),
                bugRuns,
                /* exact= */ false,
                /* whole= */ true);
    }

    /**
     * Plans a search. Presets and seeded bugs' runs that do not apply to the design are left out.
     *
     * @param presets {@link Presets#forRandomTests} for the whole search. With any others, there are no stress runs,
     *     and seeded bugs' runs are only replayed
     * @throws BadInput if no preset applies to the design
     */
    public RunSchedule(Design design, Compare compare, List<Preset> presets, List<SeededBugRun> bugRuns) {
        this(
                design,
                compare,
                presets,
                bugRuns,
                /* exact= */ false,
                /* whole= */ presets.equals(Presets.forRandomTests()));
    }

    private RunSchedule(
            Design design,
            Compare compare,
            List<Preset> presets,
            List<SeededBugRun> bugRuns,
            boolean exact,
            boolean whole) {
        Function<Preset, List<Preset>> variants =
                preset -> exact ? List.of(preset) : DesignPresets.forRandomRuns(preset, design);
        this.variesCpu = !exact;
        this.mutates = whole;

        this.design = design;
        this.compare = compare;
        this.fresh = DesignPresets.applying(presets, design).stream()
                .map(preset -> new Start(preset, List.of(), variants.apply(preset)))
                .toList();
        this.replayed = bugRuns.stream()
                .filter(bugRun -> design.skipReason(bugRun.preset().bounds()) == null)
                // A failure reads best in a preset that is meant for this kind of design, so those come first.
                .sorted(Comparator.comparing((SeededBugRun bugRun) ->
                        !DesignPresets.fitting(bugRun.preset(), design).equals(bugRun.preset())))
                .map(bugRun -> new Start(
                        DesignPresets.fitting(bugRun.preset(), design), bugRun.ops(), variants.apply(bugRun.preset())))
                .toList();
        this.continued = whole
                ? replayed.stream()
                        .filter(start -> !ModelSize.isLarge(start.preset.bounds()))
                        .toList()
                : List.of();
        this.partialFolios = PartialFolio.all().stream()
                .filter(start -> design.skipReason(start.preset().bounds()) == null)
                .map(start -> new Start(start.preset(), start.ops(), variants.apply(start.preset())))
                .toList();
        this.sweeps = !continued.isEmpty() && design.cpus().size() > 1 && compare != Compare.RESULTS
                ? CleanFolioRun.all(design.cpus())
                : List.of();
        this.stressSizes = whole ? stressSizes(design, 0).size() : 0;
        this.exhaustive = whole ? ExhaustiveRun.all(design) : List.of();
        this.wholeCalls = whole && design.hasOnlyHooks() ? ActivityRun.presets(design) : List.of();
    }

    /** A preset, and the steps with which runs in it begin. */
    private static final class Start {
        private final Preset preset;
        private final List<Op> ops;
        private final boolean swapsOut;
        private final List<Preset> variants;
        private final Map<Integer, Generator> generators = new ConcurrentHashMap<>();

        Start(Preset preset, List<Op> ops, List<Preset> variants) {
            this.preset = preset;
            this.ops = ops;
            this.swapsOut = preset.swapsOut();
            this.variants = new ArrayList<>(variants);
            if (!ops.isEmpty() && !ModelSize.isLarge(preset.bounds())) {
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
        return fresh.stream().map(start -> start.preset).toList();
    }

    /** The number of seeded bugs that apply. The runs below this number replay them. */
    public int replays() {
        return replayed.size();
    }

    /** Says how many seeded bugs the first runs replay. */
    public String describeReplays(long runs) {
        return replays() == 0
                ? "no seeded bug replayed"
                : Math.min(runs, replays()) + " of " + Phrases.count(replays(), "seeded bug") + " replayed";
    }

    /** Says which real sizes the first runs test. */
    public String describeStressRuns(long runs) {
        if (stressSizes == 0) {
            return "none, since presets were named";
        }
        long stressRuns = stressRunsBefore(Math.max(0, runs - replays()));
        if (stressRuns < stressSizes) {
            return "only " + stressRuns + " of " + stressSizes + " machines, since the search was short";
        }
        return Phrases.count(stressRuns, "run") + " on " + stressSizes + " machines, " + StressSize.describe(lap(0));
    }

    /**
     * The run with this number, from 0.
     *
     * @param seed of this run. The runs of one search have consecutive seeds, as {@link RunBatch#seedOfRun} gives them
     */
    public PlannedRun run(long number, long seed) {
        if (number < replays()) {
            return replay(replayed.get((int) number));
        }
        long turn = number - replays();
        long stressRuns = stressRunsBefore(turn);
        if (stressRunsBefore(turn + 1) > stressRuns) {
            return stressRun(stressRuns, seed);
        }
        long exhausted = exhaustiveBefore(turn - stressRuns);
        if (exhaustiveBefore(turn - stressRuns + 1) > exhausted) {
            return exhaustiveRun(exhausted);
        }
        long shortRuns = turn - stressRuns - exhausted;
        if (!mutates) {
            return newShortRun(shortRuns, seed);
        }
        return shortRuns % MUTATED_ONE_IN == MUTATED_ONE_IN - 1
                ? mutant(number, seed)
                : newShortRun(shortRuns - shortRuns / MUTATED_ONE_IN, seed);
    }

    private PlannedRun newShortRun(long shortRuns, long seed) {
        if (wholeCalls.isEmpty()) {
            return shortRun(shortRuns, seed);
        }
        long histories = shortRuns / WHOLE_CALLS_ONE_IN;
        return shortRuns % WHOLE_CALLS_ONE_IN == WHOLE_CALLS_ONE_IN - 1
                ? wholeCallsRun(histories, seed)
                : shortRun(shortRuns - histories, seed);
    }

    /** The run with this number in the search for a {@link ShorterFailure}: only random runs, and many stress runs. */
    PlannedRun retry(long number, long seed) {
        return stressSizes > 0 && number % RETRIES_PER_STRESS_RUN == 0
                ? stressRun(number / RETRIES_PER_STRESS_RUN, seed)
                : newShortRun(number - number / RETRIES_PER_STRESS_RUN, seed);
    }

    private PlannedRun wholeCallsRun(long number, long seed) {
        Preset preset = wholeCalls.get((int) (number % wholeCalls.size()));
        return new PlannedRun(
                PlannedRun.Origin.FRESH,
                design,
                compare,
                preset,
                2 * MAX_SHORT_STEPS,
                run -> new ActivityRun(run, RandomNumbers.of(seed)).run());
    }

    /** The exhaustive runs are spread over the first lap. */
    private long exhaustiveBefore(long turn) {
        return Math.min(
                exhaustive.size(), turn * exhaustive.size() / Math.max(exhaustive.size(), TURNS_WITH_EXHAUSTIVE_RUNS));
    }

    private PlannedRun exhaustiveRun(long number) {
        // Neighbours in the list are alike, so the turns step through it by a prime.
        ExhaustiveRun cases = exhaustive.get((int) (number * PRIME % exhaustive.size()));
        return new PlannedRun(
                PlannedRun.Origin.EXHAUSTIVE, design, compare, cases.preset(), MAX_STRESS_STEPS, cases::run);
    }

    /** The budget of a default {@code check}, in steps. */
    public long defaultSteps() {
        return randomSteps()
                + exhaustive.stream().mapToLong(ExhaustiveRun::expectedSteps).sum();
    }

    private long randomSteps() {
        if (design.stepCost() > 1) {
            // A step of C costs several times as much. This is enough for each size of stress run.
            return STEPS_FOR_C;
        }
        int presets = DesignPresets.applying(Presets.forRandomTests(), design).size();
        return design.hasOnlyHooks() ? Math.max(MIN_STEPS, STEPS_PER_PRESET * presets) : STEPS_FOR_CORE_MM;
    }

    /** Says what the first runs exhaust. */
    public String describeExhausted(long runs) {
        if (!hasExhausted(runs)) {
            return "only a part of the exhaustive runs, since the search was short";
        }
        List<String> parts = new ArrayList<>();
        if (!exhaustive.isEmpty()) {
            parts.add(ExhaustiveRun.describe(exhaustive));
        }
        if (!sweeps.isEmpty()) {
            parts.add("a race of hardware at each PTE write of " + Phrases.count(sweeps.size(), "run")
                    + " on a clean folio");
        }
        if (parts.isEmpty()) {
            return stressSizes == 0 ? "nothing, since presets were named" : "nothing";
        }
        return String.join("; ", parts);
    }

    private boolean hasExhausted(long runs) {
        long turns = Math.max(0, runs - replays());
        long others = turns - stressRunsBefore(turns);
        long done = exhaustiveBefore(others);
        // Every third short run is a sweep, at least, until they are over.
        return done >= exhaustive.size() && others - done >= 3L * sweeps.size();
    }

    /** What the first runs leave out of a default search, and why; empty if nothing. */
    public List<String> leftOut(long runs) {
        if (stressSizes == 0) {
            return List.of("other presets and real sizes, since presets were named");
        }
        boolean complete = stressRunsBefore(Math.max(0, runs - replays())) >= stressSizes && hasExhausted(runs);
        return complete ? List.of() : List.of("some real sizes or exhaustive runs, since the search was short");
    }

    /** The run that follows so many others, if replays and stress runs are not counted. */
    public PlannedRun shortRun(long shortRuns, long seed) {
        if (continued.isEmpty()) {
            return shortRun(PlannedRun.Origin.FRESH, fresh, shortRuns, seed);
        }
        long freshRuns = shortRuns / FRESH_ONE_IN;
        if (shortRuns % FRESH_ONE_IN == 0) {
            return shortRun(PlannedRun.Origin.FRESH, fresh, freshRuns, seed);
        }
        long continuedRuns = shortRuns - freshRuns - 1;
        if (continuedRuns < sweeps.size()) {
            return sweep(sweeps.get((int) continuedRuns), seed);
        }
        if (partialFolios.isEmpty()) {
            return shortRun(PlannedRun.Origin.CONTINUED, continued, continuedRuns, seed);
        }
        long partialRuns = continuedRuns / PARTIAL_FOLIO_ONE_IN;
        return continuedRuns % PARTIAL_FOLIO_ONE_IN == PARTIAL_FOLIO_ONE_IN - 1
                ? shortRun(PlannedRun.Origin.CONTINUED, partialFolios, partialRuns, seed)
                : shortRun(PlannedRun.Origin.CONTINUED, continued, continuedRuns - partialRuns, seed);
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

    private long stressRunsBefore(long turn) {
        long lapEnd = design.hasOnlyHooks() ? FIRST_LAP : RUNS_BEFORE_STRESS_RUNS_OF_CORE_MM + FIRST_LAP;
        if (stressSizes == 0 || turn <= lapEnd) {
            return Math.max(0, turn - lapEnd + FIRST_LAP) * stressSizes / FIRST_LAP;
        }
        return stressSizes + (turn - lapEnd) / RUNS_PER_LATER_STRESS_RUN;
    }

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
     * Frees everything, and takes the steps again while trylocks fail. Not those of a save, which would then leave
     * nothing to test.
     */
    private static void replayWithBusyLocks(LiveRun run, List<Op> ops) {
        MmId first = MmId.of(0);
        Cleanup.of(run).appendKeeping(run.machine().alive(first) ? first : null);
        run.withRaces(
                (op, before) -> op instanceof Raced || op instanceof SavesTags ? op : new Raced(op, new LockRace(1)));
        ops.forEach(run::takeIfEnabled);
    }

    private PlannedRun shortRun(PlannedRun.Origin origin, List<Start> starts, long turn, long seed) {
        RandomNumbers choices = RandomNumbers.of(~seed);
        Start start = choose(starts, turn, choices);
        int variant = choices.nextInt(start.variants.size());
        Preset preset = onSomeCpu(start.variants.get(variant), choices);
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

    /** Hooks cannot change which steps are rejected. */
    private boolean testsRejections() {
        return !design.hasOnlyHooks();
    }

    /**
     * Most races need a CPU that manages the dirty bit, so those get three runs in four. The reference meets the others
     * here.
     */
    private Preset onSomeCpu(Preset preset, RandomNumbers random) {
        if (!variesCpu || !preset.runsOnAnyCpu()) {
            return preset;
        }
        return preset.on(new Cpu(random.pick(design.cpus()).bbmLevel(), /* managesDirty= */ !random.oneIn(4)));
    }

    /**
     * Each start has its turn. A store of saved tags does little without swap, so it gets every second run in a preset
     * that swaps.
     */
    private Start choose(List<Start> starts, long turn, RandomNumbers random) {
        if (design.isStore() && turn % 2 == 1) {
            List<Start> swapping =
                    starts.stream().filter(start -> start.swapsOut).toList();
            return random.pick(swapping.isEmpty() ? starts : swapping);
        }
        // Neighbours in the lists are alike, so the turns step through them by a prime.
        return starts.get((int) ((design.isStore() ? turn / 2 : turn) * PRIME % starts.size()));
    }

    /**
     * The first stress run whose machine matches.
     *
     * @throws NoSuchElementException if the design has no such stress run
     */
    public PlannedRun stressRun(Predicate<Preset> wanted, long seed) {
        return IntStream.range(0, stressSizes)
                .mapToObj(turn -> stressRun(turn, seed))
                .filter(stressRun -> wanted.test(stressRun.preset()))
                .findFirst()
                .orElseThrow();
    }

    private List<StressSize> lap(long number) {
        return laps.computeIfAbsent(number, lap -> stressSizes(design, lap));
    }

    private PlannedRun stressRun(long turn, long seed) {
        List<StressSize> sizes = lap(turn / stressSizes);
        StressSize size = sizes.get((int) (turn % stressSizes % sizes.size()));
        // The first lap is on the strictest CPU.
        Preset preset = turn < stressSizes ? size.preset() : onSomeCpu(size.preset(), RandomNumbers.of(~seed));
        return new PlannedRun(
                PlannedRun.Origin.STRESS,
                design,
                compare,
                DesignPresets.fitting(preset, design),
                MAX_STRESS_STEPS,
                run -> new StressRun(size, run, RandomNumbers.of(seed)).run());
    }

    private static List<StressSize> stressSizes(Design design, long lap) {
        return StressSize.ofLap(lap).stream()
                .filter(size ->
                        design.skipReason(size.preset().bounds()) == null && (size.fillsSwap() || !design.isStore()))
                .toList();
    }
}
