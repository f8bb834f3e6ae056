package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;

/**
 * The main loop of a search for kernel bugs. It asks the {@link Source}s, which generate tests, for <em>jobs</em>,
 * which are batches of tests. An {@link Engine} runs the jobs. Each result goes to the job's source, to a {@link
 * Listener}, and to the {@link Corpus}, which holds what the search has learnt.
 *
 * <p>Work is counted in <em>steps</em>; a step is about the cost of one system call. There are two kinds of source:
 *
 * <ul>
 *   <li>Most are <em>steering sources</em>: their results go into the corpus at once, and so influence the later jobs.
 *       Each has a weight, and the next job comes from the source that has spent the fewest steps for its weight.
 *   <li>A <em>side source</em> has no influence on the others. It has one job at a time, its steps do not count against
 *       the budget, and the corpus gets its results only when the search has ended.
 * </ul>
 *
 * <p>Results are taken in the order of submission, and the number of jobs planned ahead depends only on the steps spent
 * and the budget. So the same jobs run on any engine, with any number of threads.
 */
public final class Scheduler {
    /** How many jobs {@link #runAll} submits before it waits for a result. */
    private static final int RUN_ALL_QUEUE_LENGTH = 16;

    /** Watches a search. The search ends when {@link #shouldStop} returns true. */
    public interface Listener extends Stop {
        /**
         * Takes the result of a job, and examines the failures in it. Returns the steps that this examination has cost.
         */
        long take(Strategy strategy, JobResult result);

        void progress(long spent, long budget);

        /** Whether the search should go on after its normal budget, up to {@link SearchBudget#extended}. */
        default boolean wantsMore(Corpus corpus) {
            return false;
        }
    }

    /**
     * A source with its share of the work.
     *
     * @param strategy the kind of test, under which the report lists the source's work
     * @param weight how much work the source gets. Steering sources with the weights 30 and 10 divide the steps 3 to 1,
     *     as long as both have jobs. A side source with the weight 10 may spend 10 % of what the steering sources have
     *     spent
     */
    public record Share(Strategy strategy, int weight, Source source) {}

    /**
     * The statistics of one kind of test, as a row of the report.
     *
     * @param testsRun the number of tests that were run
     * @param possible how many tests there are in all, or 0 if that is unknown
     * @param cost in steps
     * @param leftOut how many tests were not run, keyed by a description of those tests
     */
    public record StrategyTotals(
            Strategy strategy, long testsRun, long possible, long cost, Map<String, Long> leftOut) {}

    private record Running(SourceAccount account, Job job) {}

    private final Corpus corpus;
    /** For each source, the work that it has done so far. */
    private final List<SourceAccount> accounts;
    /** The submitted jobs whose results have not been taken, oldest first. */
    private final Deque<Running> running = new ArrayDeque<>();

    /** The corpus gets these results once the search has ended. */
    private final List<JobResult> resultsOfSideSources = new ArrayList<>();

    /** The steps that the steering sources have spent. */
    private long steeringSteps;

    public Scheduler(Corpus corpus, List<Share> shares) {
        this.corpus = corpus;
        this.accounts = shares.stream().map(SourceAccount::new).toList();
    }

    /**
     * Searches until the budget is spent, no source has a job, or the listener ends the search. Closes the engine.
     *
     * @throws GuestException if QEMU fails
     */
    public void run(Engine engine, SearchBudget budget, Listener listener) {
        try (engine) {
            runUntil(budget.steps(), engine, listener);
            if (budget.extended() > steeringSteps && !listener.shouldStop() && listener.wantsMore(corpus)) {
                runUntil(budget.extended(), engine, listener);
            }
        } finally {
            resultsOfSideSources.forEach(corpus::add);
            resultsOfSideSources.clear();
        }
    }

    /**
     * Searches until {@code limit} steps are spent in all. The engine stays open, so that {@link #run} can go on with
     * it.
     *
     * @throws GuestException if QEMU fails
     */
    public void runUntil(long limit, Engine engine, Listener listener) {
        while (steeringSteps < limit && !listener.shouldStop()) {
            listener.progress(steeringSteps, limit);
            submitSideJobs(engine);
            submitSteeringJobs(maxSteeringJobs(limit), engine);
            if (running.isEmpty()) {
                return;
            }
            finish(running.remove(), engine.take(), listener);
        }
    }

    /** Submits a job of each side source that has none running and has not exceeded its percentage. */
    private void submitSideJobs(Engine engine) {
        for (SourceAccount account : accounts) {
            boolean mayRun = account.runningJobs() == 0 && account.isWithinPercentageOf(steeringSteps);
            if (!account.steersSearch() && mayRun) {
                submitNext(account, engine);
            }
        }
    }

    /**
     * How many jobs of steering sources may be running now. Only half of the remaining budget is planned ahead, so that
     * little work is submitted and never used.
     */
    private long maxSteeringJobs(long stepLimit) {
        long jobsLeftInBudget = (stepLimit - steeringSteps) / SearchBudget.STEPS_PER_JOB;
        return Math.min(SearchBudget.maxJobsAhead(steeringSteps), 1 + jobsLeftInBudget / 2);
    }

    /** Submits jobs of the steering sources, until {@code maxJobs} are running or no source has another. */
    private void submitSteeringJobs(long maxJobs, Engine engine) {
        while (steeringJobs() < maxJobs) {
            if (!submitLeastServed(engine)) {
                return;
            }
        }
    }

    /** Counts the running jobs of the steering sources. */
    private int steeringJobs() {
        return accounts.stream()
                .filter(SourceAccount::steersSearch)
                .mapToInt(SourceAccount::runningJobs)
                .sum();
    }

    /**
     * Submits a job of the steering source that has spent the fewest steps for its weight. A source without a job is
     * passed over. Returns false if no steering source has a job.
     */
    private boolean submitLeastServed(Engine engine) {
        List<SourceAccount> leastServedFirst = new ArrayList<>(accounts);
        leastServedFirst.sort(Comparator.comparingDouble(SourceAccount::stepsPerWeight));
        for (SourceAccount account : leastServedFirst) {
            if (account.steersSearch() && submitNext(account, engine)) {
                return true;
            }
        }
        return false;
    }

    /** Submits the next job of an account's source. Returns false if the source has no job. */
    private boolean submitNext(SourceAccount account, Engine engine) {
        Job job = account.source().next();
        if (job == null) {
            return false;
        }
        account.countSubmittedJob();
        running.add(new Running(account, job));
        engine.submit(job);
        return true;
    }

    /** Passes on the result of a job, and charges its cost to its source. */
    private void finish(Running finished, JobResult result, Listener listener) {
        SourceAccount account = finished.account;
        Strategy strategy = account.strategy();
        if (account.steersSearch()) {
            corpus.add(result);
        } else {
            resultsOfSideSources.add(result);
        }
        account.source().learn(finished.job, result);
        long stepsOfJob = result.steps();
        long stepsOfJudging = listener.take(strategy, result);
        long cost = stepsOfJob + stepsOfJudging;
        throwIfQemuFailed(result);
        account.countFinishedJob(result.testsRun(strategy), cost);
        if (account.steersSearch()) {
            steeringSteps += cost;
        }
    }

    private static void throwIfQemuFailed(JobResult result) {
        if (!result.errors().isEmpty()) {
            throw new GuestException(result.errors().get(0));
        }
    }

    /** Returns a row for each strategy that has a share. */
    public List<StrategyTotals> rows() {
        return accounts.stream()
                .map(SourceAccount::strategy)
                .distinct()
                .map(strategy -> SourceAccount.summarize(strategy, accounts))
                .toList();
    }

    /**
     * Runs one source without a budget, until it has no job left or a stop is requested. The engine stays open.
     *
     * @throws GuestException if QEMU fails
     */
    public static void runAll(Source source, Engine engine, Stop stop) {
        Deque<Job> submitted = new ArrayDeque<>();
        while (!stop.shouldStop()) {
            // Submit jobs while there is room and the source has any. Otherwise wait for the oldest job.
            Job job = submitted.size() < RUN_ALL_QUEUE_LENGTH ? source.next() : null;
            if (job != null) {
                submitted.add(job);
                engine.submit(job);
            } else if (submitted.isEmpty()) {
                return;
            } else {
                JobResult result = engine.take();
                source.learn(submitted.remove(), result);
                throwIfQemuFailed(result);
            }
        }
    }
}
