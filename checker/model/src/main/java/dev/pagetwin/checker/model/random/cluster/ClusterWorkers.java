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
 * Spreads {@code check}'s batches over a cluster. A worker sends back only the totals of the batches that passed. The
 * main process executes a failed batch again, so that it is reported just as without a cluster.
 */
public record ClusterWorkers(Cluster cluster, DesignName designName, Design design, List<String> presets)
        implements BatchWorkers {
    private static final int BATCHES_PER_JOB = 32;

    private record ScheduleKey(Design design, Compare compare, List<String> presets) {}

    /** Kept in a worker's JVM, to save building them again for later jobs. */
    private static final Map<ScheduleKey, RunSchedule> SCHEDULES = new ConcurrentHashMap<>();

    /** The totals up to the first batch that did not pass, and the design's coverage, or null if not measured. */
    private record Answer(
            List<RunBatch.BatchTotals> passed, @Nullable Serializable codeCoverage) implements Serializable {}

    private record Job(DesignName name, List<String> presets, List<RunBatch> batches) implements Cluster.Job<Answer> {
        @Override
        public Answer run() {
            Design design = name.design();
            List<RunBatch.BatchTotals> passed = executeUntilFailure(cachedSchedule(design));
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

    /** @throws UncheckedIOException if the cluster fails */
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

    /** Throws if the batch now passes, because the design is then not deterministic. */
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
