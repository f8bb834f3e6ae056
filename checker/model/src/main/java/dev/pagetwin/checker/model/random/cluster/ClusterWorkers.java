package dev.pagetwin.checker.model.random.cluster;

import dev.pagetwin.checker.common.cluster.Cluster;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.bug.input.DesignName;
import dev.pagetwin.checker.model.design.PresetSelection;
import dev.pagetwin.checker.model.random.BatchWorkers;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.RunBatch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.random.SeededBugRun;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import java.io.IOException;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Spreads the random testing of the command {@code check} over a cluster. The work comes in <em>batches</em> of random
 * test runs. A {@link RunSchedule} turns a batch into steps for the <em>design</em>, the implementation under test.
 *
 * <ol>
 *   <li>The batches are divided evenly into jobs. {@link Cluster#shards} says how many jobs the cluster wants.
 *   <li>A worker executes its job's batches in order, and stops at the first that fails. It sends back the totals
 *       (such as the numbers of runs and steps) of the batches that passed.
 *   <li>The main process executes the failed batch again, and also the rest of that job. So a failure is found and
 *       reported just as without a cluster.
 * </ol>
 *
 * @param designName tells a worker which design to load
 * @param design the design as the main process has loaded it
 * @param presets the names of the machine configurations to test, as the user gave them
 */
public record ClusterWorkers(Cluster cluster, DesignName designName, Design design, List<String> presets)
        implements BatchWorkers {
    private static final int BATCHES_PER_JOB = 32;

    private record ScheduleKey(Design design, Compare compare, List<String> presets) {}

    /** The schedules that a worker's JVM has built. They are kept for later jobs, to save building them again. */
    private static final Map<ScheduleKey, RunSchedule> SCHEDULES = new ConcurrentHashMap<>();

    /**
     * What a worker sends back.
     *
     * @param passed the totals of the job's batches, up to the first that did not pass
     * @param codeCoverage which of the design's code the worker's JVM has executed so far; null if not measured
     */
    private record Answer(
            List<RunBatch.BatchTotals> passed, @Nullable Serializable codeCoverage) implements Serializable {}

    /** The batches for one worker, with what it needs to rebuild the schedule. */
    private record Job(DesignName name, List<String> presets, List<RunBatch> batches) implements Cluster.Job<Answer> {
        @Override
        public Answer run() {
            Design design = name.design();
            List<RunBatch.BatchTotals> passed = executeUntilFailure(cachedSchedule(design));
            // The probe observes the design's code while it runs, and so measures its coverage.
            return new Answer(passed, design.probe().exportCoverage());
        }

        private RunSchedule cachedSchedule(Design design) {
            return SCHEDULES.computeIfAbsent(
                    new ScheduleKey(design, name.compare(), presets),
                    _ -> new RunSchedule(
                            design,
                            name.compare(),
                            PresetSelection.expandNames("--preset", presets),
                            SeededBugRun.committed()));
        }

        /** Returns the totals of the batches that have passed. */
        private List<RunBatch.BatchTotals> executeUntilFailure(RunSchedule schedule) {
            Predicate<RandomSearch.FailingRun> anyFailure = _ -> true;
            List<RunBatch.BatchTotals> passed = new ArrayList<>();
            try {
                for (RunBatch batch : batches) {
                    RunBatch.BatchResult result = batch.execute(schedule, anyFailure);
                    if (result.wantedFailure() != null) {
                        break;
                    }
                    passed.add(result.totals());
                }
            } catch (BadInput | Unsupported _) {
                // The main process runs this batch again, and reports the error.
            }
            return passed;
        }
    }

    @Override
    public int batchesAtOnce() {
        return BATCHES_PER_JOB * Math.max(1, cluster.shards());
    }

    /**
     * Runs the jobs on the cluster, and returns one result for each batch, in order. A batch that has not passed on a
     * worker is executed in the main process when its supplier is called.
     *
     * @param wanted accepts the failures that the caller looks for. A batch ends at such a failure. It only records
     *     other failures, and goes on
     * @throws UncheckedIOException if the cluster fails
     */
    @Override
    public List<Supplier<RunBatch.BatchResult>> execute(
            List<RunBatch> batches, Predicate<RandomSearch.FailingRun> wanted, RunSchedule schedule) {
        List<Job> jobs = divideIntoJobs(batches);
        List<Answer> answers;
        try {
            answers = cluster.run(jobs);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        mergeCodeCoverage(answers);
        List<Supplier<RunBatch.BatchResult>> results = new ArrayList<>();
        for (int i = 0; i < jobs.size(); i++) {
            results.addAll(resultsOfJob(jobs.get(i), answers.get(i), schedule, wanted));
        }
        return results;
    }

    /** Divides the batches evenly into jobs of consecutive batches. */
    private List<Job> divideIntoJobs(List<RunBatch> batches) {
        int jobCount = Math.max(1, Math.min(cluster.shards(), batches.size()));
        List<Job> jobs = new ArrayList<>();
        for (int i = 0; i < jobCount; i++) {
            int from = batches.size() * i / jobCount;
            int to = batches.size() * (i + 1) / jobCount;
            jobs.add(new Job(designName, presets, List.copyOf(batches.subList(from, to))));
        }
        return jobs;
    }

    private void mergeCodeCoverage(List<Answer> answers) {
        for (Answer answer : answers) {
            Serializable coverage = answer.codeCoverage();
            if (coverage != null) {
                design.probe().mergeCoverage(coverage);
            }
        }
    }

    /** One result for each batch of a job: those that passed on the worker, the failed one, and those after it. */
    private List<Supplier<RunBatch.BatchResult>> resultsOfJob(
            Job job, Answer answer, RunSchedule schedule, Predicate<RandomSearch.FailingRun> wanted) {
        List<Supplier<RunBatch.BatchResult>> results = new ArrayList<>();
        for (RunBatch.BatchTotals totals : answer.passed()) {
            results.add(() -> resultWithoutFailures(totals));
        }
        List<RunBatch> batches = job.batches();
        int passedCount = answer.passed().size();
        if (passedCount < batches.size()) {
            RunBatch failed = batches.get(passedCount);
            results.add(() -> repeatFailure(failed, schedule, wanted));
            for (RunBatch notExecuted : batches.subList(passedCount + 1, batches.size())) {
                results.add(() -> notExecuted.execute(schedule, wanted));
            }
        }
        return results;
    }

    private static RunBatch.BatchResult resultWithoutFailures(RunBatch.BatchTotals totals) {
        return new RunBatch.BatchResult(totals, /* unwantedFailures= */ List.of(), /* wantedFailure= */ null);
    }

    /**
     * Repeats, in the main process, a batch that failed on a worker. Throws if it now passes, because the design is
     * then not deterministic.
     */
    private RunBatch.BatchResult repeatFailure(
            RunBatch batch, RunSchedule schedule, Predicate<RandomSearch.FailingRun> wanted) {
        RunBatch.BatchResult result = batch.execute(schedule, wanted);
        boolean hasPassed =
                result.wantedFailure() == null && result.unwantedFailures().isEmpty();
        if (hasPassed) {
            throw design.exceptionForUnrepeatedFailure();
        }
        return result;
    }
}
