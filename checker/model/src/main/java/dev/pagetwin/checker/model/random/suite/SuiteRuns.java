package dev.pagetwin.checker.model.random.suite;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.design.Mte2020Design;
import dev.pagetwin.checker.model.design.SuiteDesigns;
import dev.pagetwin.checker.model.explore.Exploration;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.guard.Watchdog;
import dev.pagetwin.checker.model.random.PlannedRun;
import dev.pagetwin.checker.model.random.RunBatch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.random.generate.RandomNumbers;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.UnshrunkFailure;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Predicate;

/** Collects the runs of one {@link SuitePart}. Each gets its seed from the suite's seed and its own number. */
final class SuiteRuns {
    private static final int MAX_STEPS = 5_000;
    private static final int STEPS_PER_SNAPSHOT = 3;

    /** The first short runs may repeat steps on the implementation alone, which does not work with snapshots. */
    private static final int SHORT_RUNS_SKIPPED = 1_000;

    private final long seed;
    private final List<PlannedRun> runs = new ArrayList<>();

    SuiteRuns(long seed) {
        this.seed = seed;
    }

    List<PlannedRun> list() {
        return List.copyOf(runs);
    }

    static Preset presetWithAllOperations(String name, Bounds bounds) {
        return Preset.withAllOperations(name, "a machine for tests of the implementation", bounds);
    }

    void addFirstRuns(RunSchedule schedule, int count) {
        for (int number = 0; number < count; number++) {
            runs.add(schedule.planRun(number, nextSeed()));
        }
    }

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

    /** Each run saves and restores the implementation's state at boot and after every few steps. */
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

    /** Each run draws its own machine, and ends with the cleanup. */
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
            Preset preset = DesignPresets.withProfileOfDesign(presetWithAllOperations(name, bounds), design);
            Compare compare = mayDifferFromReference(design) ? Compare.REFINEMENT : Compare.STATE;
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

    /** The run searches a preset exhaustively, and then takes the steps of a failure, if there is one. */
    void addSearch(Preset preset, Design design) {
        runs.add(new PlannedRun(PlannedRun.Origin.EXHAUSTIVE, design, Compare.STATE, preset, MAX_STEPS, run -> {
            // The search relies on snapshots, and here a wrong one gets a plain report.
            if (!run.take(new Bulk.Snapshot())) {
                return;
            }
            Watchdog.beginStep(stuckFrame -> {
                throw UnshrunkFailure.endlessInSearch(design, preset.bounds(), stuckFrame);
            });
            ExplorationResult result = Exploration.run(
                    ExplorationSettings.wholePreset(preset, design, /* symmetry= */ false)
                            .withTrustInSpecification(true),
                    Options.defaults().withWorkers(1));
            Objects.requireNonNullElse(result.failingSteps(), List.<Op>of()).forEach(run::take);
            if (!result.isExhausted() && !run.hasFailed()) {
                throw new Unsupported("the search of " + preset.name()
                        + " has not passed; see pagetwin explore --preset " + preset.name());
            }
        }));
    }

    private static boolean mayDifferFromReference(Design design) {
        boolean isLoadedLikeUserClass = SuiteDesigns.contains(design);
        boolean restoresTagsInSwapCache = design == Mte2020Design.CACHED;
        return isLoadedLikeUserClass || restoresTagsInSwapCache;
    }

    private long nextSeed() {
        return RunBatch.seedOfRun(seed, runs.size());
    }
}
