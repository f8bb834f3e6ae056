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
 *   <li>The batches are divided evenly into jobs. The cluster's number of <em>shards</em> says how many jobs it wants.
 *   <li>A worker executes its job's batches in order, and stops at the first that fails. It sends back only the totals
 *       of the batches that passed.
 *   <li>The main process executes the failed batch again, and also the rest of that job. So a failure is found and
 *       reported just as without a cluster.
 * </ol>
 *
 * @param name names the design, so that a worker can load it
 * @param design the design as the main process has loaded it
 * @param presets the names of the machine configurations to test, as the user gave them
 */
public record ClusterWorkers(Cluster cluster, DesignName name, Design design, List<String> presets)
        implements BatchWorkers {
    private static final int BATCHES_PER_SHARD = 32;

    private record ScheduleKey(Design design, Compare compare, List<String> presets) {}

    /** The schedules that a worker's JVM has built. They are kept for later jobs, to save building them again. */
    private static final Map<ScheduleKey, RunSchedule> SCHEDULES = new ConcurrentHashMap<>();

    /**
     * What a worker sends back.
     *
     * @param passed the results of the job's batches, up to the first that did not pass
     * @param coverage the coverage of the design's code by the job; null if that is not measured
     */
    private record Answer(
            List<RunBatch.BatchTotals> passed, @Nullable Serializable coverage) implements Serializable {}

    /** The batches for one worker, with what it needs to rebuild the schedule. */
    private record Job(DesignName name, List<String> presets, List<RunBatch> batches) implements Cluster.Job<Answer> {
        @Override
        public Answer run() {
            Design design = name.design();
            RunSchedule schedule = SCHEDULES.computeIfAbsent(
                    new ScheduleKey(design, name.compare(), presets),
                    key -> new RunSchedule(
                            design,
                            name.compare(),
                            PresetSelection.expandNames("--preset", presets),
                            SeededBugRun.committed()));
            List<RunBatch.BatchTotals> passed = new ArrayList<>();
            try {
                for (RunBatch batch : batches) {
                    RunBatch.BatchResult executed = batch.execute(schedule, /* wanted= */ failure -> true);
                    if (executed.found() != null) {
                        break;
                    }
                    passed.add(executed.tested());
                }
            } catch (BadInput | Unsupported e) {
                // The main process runs this batch again, and reports the error.
            }
            // The probe observes the design's code while it runs, and so measures its coverage.
            return new Answer(passed, design.probe().exportCoverage());
        }
    }

    @Override
    public int batchesAtOnce() {
        return BATCHES_PER_SHARD * Math.max(1, cluster.shards());
    }

    /**
     * Runs the jobs on the cluster, and returns one result for each batch, in order. A batch that has not passed on a
     * worker is executed in the main process when its supplier is called.
     *
     * @param wanted accepts the failures that end a batch. A batch lists other failures as "unwanted", and goes on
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
        for (Answer answer : answers) {
            Serializable coverage = answer.coverage();
            if (coverage != null) {
                design.probe().mergeCoverage(coverage);
            }
        }
        List<Supplier<RunBatch.BatchResult>> results = new ArrayList<>();
        for (int shard = 0; shard < jobs.size(); shard++) {
            List<RunBatch> sent = jobs.get(shard).batches();
            List<RunBatch.BatchTotals> passed = answers.get(shard).passed();
            for (RunBatch.BatchTotals tested : passed) {
                results.add(() -> new RunBatch.BatchResult(tested, /* unwanted= */ List.of(), /* found= */ null));
            }
            for (int i = passed.size(); i < sent.size(); i++) {
                RunBatch batch = sent.get(i);
                boolean failedOnWorker = i == passed.size();
                if (failedOnWorker) {
                    results.add(() -> repeatFailure(batch, schedule, wanted));
                } else {
                    results.add(() -> batch.execute(schedule, wanted));
                }
            }
        }
        return results;
    }

    /** Makes one job of consecutive batches for each shard. */
    private List<Job> divideIntoJobs(List<RunBatch> batches) {
        int shards = Math.max(1, Math.min(cluster.shards(), batches.size()));
        List<Job> jobs = new ArrayList<>();
        for (int shard = 0; shard < shards; shard++) {
            int from = batches.size() * shard / shards;
            int to = batches.size() * (shard + 1) / shards;
            jobs.add(new Job(name, presets, List.copyOf(batches.subList(from, to))));
        }
        return jobs;
    }

    /**
     * Repeats, in the main process, a batch that failed on a worker. Throws if it now passes, because the design is
     * then not deterministic.
     */
    private RunBatch.BatchResult repeatFailure(
            RunBatch batch, RunSchedule schedule, Predicate<RandomSearch.FailingRun> wanted) {
        RunBatch.BatchResult executed = batch.execute(schedule, wanted);
        if (executed.found() == null && executed.unwanted().isEmpty()) {
            throw design.exceptionForUnrepeatedFailure();
        }
        return executed;
    }
}
