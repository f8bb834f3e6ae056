package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The main loop of a search: gets jobs from the {@link Source}s, and runs them on an {@link Engine}. The next job comes
 * from the steering source that has spent the fewest steps for its weight. A side source runs outside the budget, and
 * the corpus gets its results only at the end. Results are taken in order, and the jobs planned ahead depend only on
 * the steps spent and the budget. So the same jobs run on any engine.
 */
public final class Scheduler {
    private static final int RUN_ALL_QUEUE_LENGTH = 16;

    public interface Listener extends Stop {
        /** Returns the steps that examining the result's failures has cost. */
        long take(Strategy strategy, JobResult result);

        void progress(long spent, long budget);

        /** Whether the search should go on after its normal budget, up to {@link SearchBudget#extended}. */
        default boolean wantsMore(Corpus corpus) {
            return false;
        }
    }

    /** Steering sources divide the steps by {@code weight}. A side source's is a percentage of what they have spent. */
    public record Share(Strategy strategy, int weight, Source source) {}

    /**
     * {@code possible} is 0 if it is unknown, {@code cost} is in steps, and {@code leftOut} is keyed by a description.
     */
    public record StrategyTotals(
            Strategy strategy, long testsRun, long possible, long cost, Map<String, Long> leftOut) {}

    private record Running(SourceAccount account, Job job) {}

    private final Corpus corpus;
    private final List<SourceAccount> accounts;
    private final Deque<Running> running = new ArrayDeque<>();

    /** The corpus gets these results once the search has ended. */
    private final List<JobResult> resultsOfSideSources = new ArrayList<>();

    private long steeringSteps;

    public Scheduler(Corpus corpus, List<Share> shares) {
        this.corpus = corpus;
        this.accounts = shares.stream().map(SourceAccount::new).toList();
    }

    /**
     * Closes the engine at the end.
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
     * {@code limit} counts all steps so far. The engine stays open, so that {@link #run} can go on with it.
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

    private void submitSideJobs(Engine engine) {
        for (SourceAccount account : accounts) {
            boolean mayRun = account.runningJobs() == 0 && account.isWithinPercentageOf(steeringSteps);
            if (!account.steersSearch() && mayRun) {
                submitNext(account, engine);
            }
        }
    }

    /** Only half of the remaining budget is planned ahead, so that little work is submitted and never used. */
    private long maxSteeringJobs(long stepLimit) {
        long jobsLeftInBudget = (stepLimit - steeringSteps) / SearchBudget.STEPS_PER_JOB;
        return Math.min(SearchBudget.maxJobsAhead(steeringSteps), 1 + jobsLeftInBudget / 2);
    }

    private void submitSteeringJobs(long maxJobs, Engine engine) {
        while (steeringJobs() < maxJobs) {
            if (!submitLeastServed(engine)) {
                return;
            }
        }
    }

    private int steeringJobs() {
        return accounts.stream()
                .filter(SourceAccount::steersSearch)
                .mapToInt(SourceAccount::runningJobs)
                .sum();
    }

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

    /** Returns false if the source has no job. */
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

    public List<StrategyTotals> rows() {
        return accounts.stream()
                .map(SourceAccount::strategy)
                .distinct()
                .map(strategy -> SourceAccount.summarize(strategy, accounts))
                .toList();
    }

    /**
     * Runs one source without a budget. The engine stays open.
     *
     * @throws GuestException if QEMU fails
     */
    public static void runAll(Source source, Engine engine, Stop stop) {
        Deque<Job> submitted = new ArrayDeque<>();
        while (!stop.shouldStop()) {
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

    /** Counts the work of one {@link Source}. */
    private static final class SourceAccount {
        private static final int PERCENT = 100;

        private final Scheduler.Share share;
        private long spentSteps;
        private long testsRun;
        private int runningJobs;

        SourceAccount(Scheduler.Share share) {
            this.share = share;
        }

        Source source() {
            return share.source();
        }

        Strategy strategy() {
            return share.strategy();
        }

        boolean steersSearch() {
            return share.source().steersSearch();
        }

        int runningJobs() {
            return runningJobs;
        }

        void countSubmittedJob() {
            runningJobs++;
        }

        void countFinishedJob(long tests, long steps) {
            runningJobs--;
            testsRun += tests;
            spentSteps += steps;
        }

        /**
         * Includes the running jobs and one more, each as {@link SearchBudget#STEPS_PER_JOB}, since their cost is not
         * known.
         */
        double stepsPerWeight() {
            return (spentSteps + (runningJobs + 1.0) * SearchBudget.STEPS_PER_JOB) / share.weight();
        }

        /** For a side source, whose weight is a percentage. */
        boolean isWithinPercentageOf(long steps) {
            return spentSteps * PERCENT <= steps * share.weight();
        }

        static Scheduler.StrategyTotals summarize(Strategy strategy, List<SourceAccount> accounts) {
            long testsRun = 0;
            long possibleTests = 0;
            long steps = 0;
            Map<String, Long> leftOut = new LinkedHashMap<>();
            for (SourceAccount account : accounts) {
                if (account.strategy() == strategy) {
                    testsRun += account.testsRun;
                    possibleTests += account.source().possibleTests();
                    steps += account.spentSteps;
                    leftOut.putAll(account.source().testsLeftOut());
                }
            }
            // 0 means that the number of possible tests is unknown.
            long possibleOrUnknown = possibleTests == 0 ? 0 : Math.max(testsRun, possibleTests);
            return new Scheduler.StrategyTotals(strategy, testsRun, possibleOrUnknown, steps, leftOut);
        }
    }
}
