package dev.pagetwin.checker.model.random.suite;

import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.design.Mte2020Design;
import dev.pagetwin.checker.model.design.SuiteDesigns;
import dev.pagetwin.checker.model.random.PlannedRun;
import dev.pagetwin.checker.model.random.RunBatch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.random.generate.RandomNumbers;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Predicate;

/**
 * Collects the runs of one part of the test suite ({@link SuitePart}). A run takes steps on both the specification and
 * a <em>design</em> (an implementation under test). Each run gets its seed from the suite's seed and its own number.
 *
 * <p>A run either follows a hand-written script, or comes from a {@link RunSchedule}, which is an endless series of
 * runs. The series starts with <em>replays</em> of the steps that expose known bugs. It goes on with <em>short
 * runs</em> on small machines, and a few long <em>stress runs</em> on large machines.
 */
final class SuiteRuns {
    private static final int MAX_STEPS = 5_000;
    private static final int STEPS_PER_SNAPSHOT = 3;

    /**
     * Runs with snapshots start this far into a schedule's short runs. The first short runs may include some that test
     * races by repeating steps on the implementation alone, and that does not work with snapshots.
     */
    private static final int SHORT_RUNS_SKIPPED = 1_000;

    private final long seed;
    private final List<PlannedRun> runs = new ArrayList<>();

    SuiteRuns(long seed) {
        this.seed = seed;
    }

    List<PlannedRun> list() {
        return List.copyOf(runs);
    }

    /** Returns a preset (a machine size with a set of allowed operations) that allows every operation. */
    static Preset presetWithAllOperations(String name, Bounds bounds) {
        // The empty set disables no operation.
        return new Preset(name, "a machine of the suite", bounds, Preset.OPTIONAL_PATHS, /* disabled= */ Set.of());
    }

    /** Adds the first {@code count} runs of a schedule. */
    void addFirstRuns(RunSchedule schedule, int count) {
        for (int number = 0; number < count; number++) {
            runs.add(schedule.planRun(number, nextSeed()));
        }
    }

    /**
     * Adds all replays of a schedule, and its first {@code shortRuns} short runs, leaving out mutants and activity
     * runs. Then adds one stress run for each of the {@code stressMachines}, on the first large machine that the
     * predicate accepts.
     */
    void addReplaysAndRandomRuns(RunSchedule schedule, int shortRuns, List<Predicate<Bounds>> stressMachines) {
        addFirstRuns(schedule, schedule.replayCount());
        for (int index = 0; index < shortRuns; index++) {
            runs.add(schedule.planShortRunOfSingleSteps(index, nextSeed()));
        }
        for (Predicate<Bounds> isWanted : stressMachines) {
            runs.add(schedule.planStressRun(preset -> isWanted.test(preset.bounds()), nextSeed()));
        }
    }

    void addReplaysAndRandomRuns(RunSchedule schedule, int shortRuns) {
        addReplaysAndRandomRuns(schedule, shortRuns, /* stressMachines= */ List.of());
    }

    /**
     * Adds replays and then short runs, {@code count} in all. Each run takes a <em>snapshot</em> at boot and after
     * every few steps: it saves the implementation's state, and restores it again.
     */
    void addRunsWithSnapshots(RunSchedule schedule, int count) {
        for (int number = 0; number < count; number++) {
            PlannedRun original = number < schedule.replayCount()
                    ? schedule.planRun(number, nextSeed())
                    : schedule.planShortRunOfSingleSteps(SHORT_RUNS_SKIPPED + number, nextSeed());
            // Successive runs take their snapshots after different steps.
            int phase = number % STEPS_PER_SNAPSHOT;
            Consumer<LiveRun> script = run -> {
                run.take(new Bulk.Snapshot());
                IntPredicate isSnapshotDue = stepsSoFar -> stepsSoFar % STEPS_PER_SNAPSHOT == phase;
                original.script().accept(run.insertingNoOpStep(new Bulk.Snapshot(), isSnapshotDue));
            };
            runs.add(new PlannedRun(
                    original.origin(), original.design(), original.compare(), original.preset(), MAX_STEPS, script));
        }
    }

    /**
     * Adds {@code count} runs of a script. Each run ends by reading back and freeing all memory.
     *
     * @param name the name of the runs' machine in reports
     * @param machine draws the size of the machine, anew for each run
     * @param script takes the steps of a run
     */
    void addScriptedRuns(
            String name,
            Design design,
            int count,
            Function<RandomNumbers, Bounds> machine,
            BiConsumer<LiveRun, RandomNumbers> script) {
        for (int number = 0; number < count; number++) {
            long runSeed = nextSeed();
            // The machine gets another seed than the script, so that their random draws are independent.
            long machineSeed = ~runSeed;
            Bounds bounds = machine.apply(RandomNumbers.of(machineSeed));
            // Adopt the design's own settings for when tags are saved and zeroed.
            Preset preset = DesignPresets.withProfileOfDesign(presetWithAllOperations(name, bounds), design);
            Compare compare = mayDifferFromReference(design) ? Compare.REFINEMENT : Compare.STATE;
            // FRESH says that the steps are newly generated, and not replayed from an earlier run.
            runs.add(new PlannedRun(PlannedRun.Origin.FRESH, design, compare, preset, MAX_STEPS, run -> {
                if (ModelSize.isLarge(preset.bounds())) {
                    // Comparing the whole states of a large machine is slow, so do it only every few steps.
                    run.compareEvery(ModelSize.stepsPerComparison(preset.bounds()));
                }
                script.accept(run, RandomNumbers.of(runSeed));
                Cleanup.appendTo(run);
            }));
        }
    }

    /** Whether the design may make other choices than the reference, as long as these are safe. */
    private static boolean mayDifferFromReference(Design design) {
        boolean isLoadedLikeUserClass = SuiteDesigns.contains(design);
        boolean restoresTagsInSwapCache = design == Mte2020Design.CACHED;
        return isLoadedLikeUserClass || restoresTagsInSwapCache;
    }

    private long nextSeed() {
        return RunBatch.seedOfRun(seed, runs.size());
    }
}
