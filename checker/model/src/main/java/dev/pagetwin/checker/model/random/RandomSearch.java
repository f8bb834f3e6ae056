package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.coverage.Coverage;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Executes the runs of a {@link RunSchedule} until a wanted failure, or the end of the budget. With a step limit, the
 * outcome does not depend on the number or speed of the workers: results are counted in the order of the runs, and
 * batches run in parallel only if the budget is sure to cover them all.
 */
public final class RandomSearch {
    private static final int RUNS_PER_BATCH = 24;

    private final RunSchedule schedule;
    private final BatchWorkers workers;

    private final Coverage coverage = new Coverage();

    private final Map<String, PresetRow> rows = new LinkedHashMap<>();

    private Consumer<FailingRun> onUnwanted = _ -> {};

    private long runs;

    private int failedReplays;

    public record FailingRun(Preset preset, List<Op> ops, Divergence divergence) {
        /**
         * Every design reuses the reference's code, and a bug there is best shown without the design. Null on a pass.
         */
        public @Nullable FailingRun failureOnReference() {
            Run run = Run.of(preset.bounds(), Designs.reference(), Compare.STATE, ops);
            return run.divergence() == null ? null : new FailingRun(preset, run.ops(), run.failure());
        }
    }

    /** @throws BadInput if the preset does not apply to the design */
    public RandomSearch(Preset preset, Design design, Compare compare) {
        this(RunSchedule.forSinglePreset(design, compare, preset), BatchWorkers.threads(1));
    }

    public RandomSearch(RunSchedule schedule, BatchWorkers workers) {
        this.schedule = schedule;
        this.workers = workers;
        for (Preset preset : schedule.presets()) {
            rows.put(preset.name(), new PresetRow(preset.name(), /* runs= */ 0, /* steps= */ 0, /* nanos= */ 0));
        }
    }

    /** From now on, calls the listener with each unwanted failure, in the order of the runs. */
    public void setUnwantedFailureListener(Consumer<FailingRun> listener) {
        onUnwanted = listener;
    }

    /** Returns the first failing run, or null at the limit. Call again to continue. */
    public @Nullable FailingRun run(long seed, Limit limit, Progress progress) {
        return run(seed, limit, progress, _ -> true);
    }

    /**
     * Returns the first run with a wanted failure, or null at the limit. Call again to continue. Replays of seeded
     * bugs count neither towards the step limit nor towards the coverage.
     *
     * @param wanted may be called by any thread
     * @throws BadInput if a user's Java design throws while it boots
     * @throws Unsupported if the failure of a user's Java design does not repeat
     */
    public @Nullable FailingRun run(long seed, Limit limit, Progress progress, Predicate<FailingRun> wanted) {
        FailingRun failedReplay = replaySeededBugs(seed, limit, progress, wanted);
        if (failedReplay != null) {
            return failedReplay;
        }
        return executeBatches(seed, limit, progress, wanted);
    }

    private @Nullable FailingRun replaySeededBugs(
            long seed, Limit limit, Progress progress, Predicate<FailingRun> wanted) {
        while (runs < schedule.replayCount() && !limit.stop().shouldStop()) {
            progress.at("replaying seeded bugs", 0, limit.steps());
            int count = (int) Math.min(RUNS_PER_BATCH, schedule.replayCount() - runs);
            RunBatch batch = new RunBatch(seed, /* first= */ runs, count, /* maxSteps= */ Long.MAX_VALUE);
            // The batch calls this predicate once for each failure, so the predicate can count the failures.
            RunBatch.BatchResult replays = batch.execute(schedule, failure -> {
                failedReplays++;
                return wanted.test(failure);
            });
            runs += replays.totals().runs();
            replays.unwantedFailures().forEach(onUnwanted);
            if (replays.wantedFailure() != null) {
                return replays.wantedFailure();
            }
        }
        return null;
    }

    private @Nullable FailingRun executeBatches(
            long seed, Limit limit, Progress progress, Predicate<FailingRun> wanted) {
        long stepsBefore = coverage.steps();
        // Run one round even if the replays have used up the time, so that some random steps are tested.
        boolean ignoresTimeLimit = limit.steps() > 0 && !limit.stop().shouldStop();
        while (runs < limit.pauseAt() && (ignoresTimeLimit || !limit.isReached(coverage.steps() - stepsBefore))) {
            ignoresTimeLimit = false;
            long stepsSpent = coverage.steps() - stepsBefore;
            List<RunBatch> batches = nextBatches(seed, limit.steps() - stepsSpent, limit.pauseAt());
            for (Supplier<RunBatch.BatchResult> result : workers.execute(batches, wanted, schedule)) {
                RunBatch.BatchResult executed = result.get();
                runs += executed.totals().runs();
                addCoverageAndRows(
                        executed.totals().coverage(), executed.totals().rows());
                executed.unwantedFailures().forEach(onUnwanted);
                progress.at(Phrases.count(coverage.steps(), "step"), coverage.steps() - stepsBefore, limit.steps());
                if (executed.wantedFailure() != null) {
                    return executed.wantedFailure();
                }
            }
        }
        return null;
    }

    /** Adds batches while their worst case fits the remaining steps, so only a lone batch can reach the limit. */
    private List<RunBatch> nextBatches(long seed, long stepsLeft, long pauseAt) {
        List<RunBatch> batches = new ArrayList<>();
        long worstCaseSteps = 0;
        while (batches.size() < workers.batchesAtOnce()) {
            long firstRun = runs + (long) RUNS_PER_BATCH * batches.size();
            if (firstRun >= pauseAt) {
                break;
            }
            RunBatch batch = new RunBatch(seed, firstRun, RUNS_PER_BATCH, /* maxSteps= */ stepsLeft);
            for (int i = 0; i < batch.runs(); i++) {
                worstCaseSteps += batch.planRun(schedule, i).maxSteps();
            }
            if (worstCaseSteps > stepsLeft && !batches.isEmpty()) {
                break;
            }
            batches.add(batch);
        }
        return batches;
    }

    private void addCoverageAndRows(Coverage newCoverage, List<PresetRow> newRows) {
        coverage.add(newCoverage);
        newRows.forEach(row -> rows.merge(row.preset(), row, PresetRow::plus));
    }

    /** Does not change which run comes next. */
    public void addTotalsOf(RandomSearch other) {
        addCoverageAndRows(other.coverage, other.rows());
    }

    public Coverage coverage() {
        return coverage;
    }

    public List<PresetRow> rows() {
        return List.copyOf(rows.values());
    }

    public long runs() {
        return runs;
    }

    /** The number of replays of seeded bugs that have failed, whether or not their failures were wanted. */
    public int failedReplays() {
        return failedReplays;
    }
}
