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
import java.util.function.Function;
import java.util.function.Predicate;

/** Collects the runs of one {@link SuitePart}. Each run gets its seed from the suite's seed and its own number. */
final class SuiteRuns {
    private static final int MAX_STEPS = 5_000;
    private static final int STEPS_PER_SNAPSHOT = 3;

    /**
     * Runs with snapshots use the short runs from this index on. The earlier indexes include race sweeps, which replay
     * their steps on the implementation alone, and so cannot be combined with snapshots.
     */
    private static final int AFTER_SWEEPS = 1_000;

    private final long seed;
    private final List<PlannedRun> runs = new ArrayList<>();

    SuiteRuns(long seed) {
        this.seed = seed;
    }

    List<PlannedRun> list() {
        return List.copyOf(runs);
    }

    /** Returns a preset of these bounds that allows every operation. */
    static Preset presetWithAllOperations(String name, Bounds bounds) {
        return new Preset(name, "a machine of the suite", bounds, Preset.MORE, Set.of());
    }

    /** Adds the first {@code count} runs of a search. */
    void addFirstRuns(RunSchedule schedule, int count) {
        for (int number = 0; number < count; number++) {
            runs.add(schedule.planRun(number, nextSeed()));
        }
    }

    /**
     * Adds three groups of a search's runs: all replays of seeded (deliberately planted) bugs, the first
     * {@code shortRuns} short runs, and one stress run for each predicate, on the first machine that matches it.
     */
    void addReplaysAndSample(RunSchedule schedule, int shortRuns, List<Predicate<Bounds>> stressRuns) {
        addFirstRuns(schedule, schedule.replayCount());
        for (int turn = 0; turn < shortRuns; turn++) {
            runs.add(schedule.planShortRun(turn, nextSeed()));
        }
        for (Predicate<Bounds> kind : stressRuns) {
            runs.add(schedule.planStressRun(preset -> kind.test(preset.bounds()), nextSeed()));
        }
    }

    void addReplaysAndSample(RunSchedule schedule, int shortRuns) {
        addReplaysAndSample(schedule, shortRuns, List.of());
    }

    /**
     * Adds replays and then short runs, {@code count} in all. In each, the implementation's state is saved and restored
     * at boot and after every few steps.
     */
    void addRunsWithSnapshots(RunSchedule schedule, int count) {
        for (int number = 0; number < count; number++) {
            PlannedRun original = number < schedule.replayCount()
                    ? schedule.planRun(number, nextSeed())
                    : schedule.planShortRun(AFTER_SWEEPS + number, nextSeed());
            // Successive runs take their snapshots after different steps.
            int phase = number % STEPS_PER_SNAPSHOT;
            runs.add(new PlannedRun(
                    original.origin(), original.design(), original.compare(), original.preset(), MAX_STEPS, run -> {
                        run.take(new Bulk.Snapshot());
                        LiveRun withSnapshots =
                                run.withNoOpStep(new Bulk.Snapshot(), steps -> steps % STEPS_PER_SNAPSHOT == phase);
                        original.script().accept(withSnapshots);
                    }));
        }
    }

    /**
     * Adds {@code count} runs of a script. Each draws its own machine, and ends by reading back and freeing all memory.
     *
     * @param name the name of the runs' preset in reports
     */
    void addScriptedRuns(
            String name,
            Design design,
            int count,
            Function<RandomNumbers, Bounds> machine,
            BiConsumer<LiveRun, RandomNumbers> script) {
        for (int number = 0; number < count; number++) {
            long runSeed = nextSeed();
            // The machine is drawn from the complement of the seed, to be independent of the script's draws.
            Bounds bounds = machine.apply(RandomNumbers.of(~runSeed));
            Preset preset = DesignPresets.withProfileOfDesign(presetWithAllOperations(name, bounds), design);
            boolean mayDifferFromReference = SuiteDesigns.contains(design) || design == Mte2020Design.CACHED;
            Compare compare = mayDifferFromReference ? Compare.REFINEMENT : Compare.STATE;
            runs.add(new PlannedRun(PlannedRun.Origin.FRESH, design, compare, preset, MAX_STEPS, run -> {
                if (ModelSize.isLarge(preset.bounds())) {
                    run.compareEvery(ModelSize.stepsPerComparison(preset.bounds()));
                }
                script.accept(run, RandomNumbers.of(runSeed));
                Cleanup.end(run);
            }));
        }
    }

    private long nextSeed() {
        return RunBatch.seedOfRun(seed, runs.size());
    }
}
