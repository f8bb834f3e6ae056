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
 * The main loop of a search. It asks the {@link Source}s for jobs, has an {@link Engine} run them, and passes each
 * result to the {@link Corpus}, to the job's source and to a {@link Listener}.
 *
 * <p>The budget is counted in the steps of {@link SearchBudget}. Each source has a weight, and the next job comes from
 * the source that has spent the fewest steps for its weight. Sources that do not
 * {@link Source#steersSearch steer the search} are the exception. Their results do not influence which other jobs are
 * planned. They run one job at a time, and their steps do not count against the budget.
 *
 * <p>Results are taken in the order of submission, and the number of jobs planned ahead depends only on the steps
 * spent. So the same jobs run on any engine, with any number of threads.
 */
public final class Scheduler {
    /** How many jobs {@link #runAll} plans ahead. */
    private static final int JOBS_AHEAD = 16;

    private static final int PERCENT = 100;

    /** Watches a search. The search ends when {@link #requested} returns true. */
    public interface Listener extends Stop {
        /** Takes the result of a job, and returns the steps that judging its failures has cost. */
        long take(Strategy strategy, JobResult result);

        void progress(long spent, long budget);

        /** Whether the search goes on to {@link SearchBudget#extended}. */
        default boolean wantsMore(Corpus corpus) {
            return false;
        }
    }

    /** A source that gets steps in proportion to its weight. The steps that it does not use go to the other sources. */
    public record Share(Strategy strategy, int weight, Source source) {}

    /**
     * The statistics of one strategy.
     *
     * @param run the number of tests, in {@link Strategy#unit}
     * @param possible how many tests there are in all; see {@link Source#possible}
     * @param cost in steps
     * @param leftOut the tests that were not run; see {@link Source#leftOut}
     */
    public record Row(Strategy strategy, long run, long possible, long cost, Map<String, Long> leftOut) {}

    /** The work done for one share. */
    private static final class Account {
        final Share share;
        long spent;
        long testsRun;
        int runningJobs;

        Account(Share share) {
            this.share = share;
        }

        boolean steersSearch() {
            return share.source().steersSearch();
        }

        /** The steps for each unit of weight, once the running jobs and one more have ended. */
        double load() {
            return (spent + (runningJobs + 1.0) * SearchBudget.STEPS_PER_JOB) / share.weight();
        }
    }

    private record Running(Account account, Job job) {}

    private final Corpus corpus;
    private final List<Account> accounts;
    private final Deque<Running> running = new ArrayDeque<>();

    /** The results of sources that do not steer the search. The corpus gets them once the search has ended. */
    private final List<JobResult> heldBack = new ArrayList<>();

    /** The steps spent by the sources that steer the search. */
    private long spent;

    public Scheduler(Corpus corpus, List<Share> shares) {
        this.corpus = corpus;
        this.accounts = shares.stream().map(Account::new).toList();
    }

    /**
     * Runs one source without a budget, until it has no job left or a stop is requested. The engine stays open.
     *
     * @throws GuestException if QEMU fails
     */
    public static void runAll(Source source, Engine engine, Stop stop) {
        Deque<Job> submitted = new ArrayDeque<>();
        while (!stop.requested()) {
            Job job = submitted.size() < JOBS_AHEAD ? source.next() : null;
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

    /**
     * Searches until the budget is spent, no source has a job, or the listener ends the search. Closes the engine.
     *
     * @throws GuestException if QEMU fails
     */
    public void run(Engine engine, SearchBudget budget, Listener listener) {
        try (engine) {
            runUntil(budget.steps(), engine, listener);
            if (budget.extended() > spent && !listener.requested() && listener.wantsMore(corpus)) {
                runUntil(budget.extended(), engine, listener);
            }
        } finally {
            heldBack.forEach(corpus::add);
            heldBack.clear();
        }
    }

    /**
     * Searches until {@code limit} steps are spent in all. The engine stays open, so that {@link #run} can go on with
     * it.
     *
     * @throws GuestException if QEMU fails
     */
    public void runUntil(long limit, Engine engine, Listener listener) {
        while (spent < limit && !listener.requested()) {
            listener.progress(spent, limit);
            submitJobs(limit, engine);
            if (running.isEmpty()) {
                return;
            }
            finish(running.remove(), engine.take(), listener);
        }
    }

    /**
     * Submits jobs. First, each source that does not steer the search gets a job if one is due. Then the other sources
     * get as many jobs as may run at a time.
     */
    private void submitJobs(long limit, Engine engine) {
        // Towards the end, only jobs that will still run are planned.
        long jobsLeftInBudget = (limit - spent) / SearchBudget.STEPS_PER_JOB;
        long maxJobsAhead = SearchBudget.window(spent);
        long maxRunningJobs = Math.min(maxJobsAhead, 1 + jobsLeftInBudget / 2);
        for (Account account : accounts) {
            // The weight of a source that does not steer the search is a percentage of the search's steps.
            boolean isWithinShare = account.spent * PERCENT <= spent * account.share.weight();
            boolean mayRunExtraJob = account.runningJobs == 0 && isWithinShare;
            if (!account.steersSearch() && mayRunExtraJob) {
                submitNext(account, engine);
            }
        }
        boolean hasSubmitted = true;
        while (hasSubmitted && steeringJobs() < maxRunningJobs) {
            hasSubmitted = submitLeastServed(engine);
        }
    }

    /** Counts the running jobs of the sources that steer the search. */
    private int steeringJobs() {
        return accounts.stream()
                .filter(Account::steersSearch)
                .mapToInt(account -> account.runningJobs)
                .sum();
    }

    /** Submits a job of the source that has had the least of its share. Returns false if no source has one. */
    private boolean submitLeastServed(Engine engine) {
        List<Account> byLoad = new ArrayList<>(accounts);
        byLoad.sort(Comparator.comparingDouble(Account::load));
        for (Account account : byLoad) {
            if (account.steersSearch() && submitNext(account, engine)) {
                return true;
            }
        }
        return false;
    }

    /** Returns false if the account's source has no job. */
    private boolean submitNext(Account account, Engine engine) {
        Job job = account.share.source().next();
        if (job == null) {
            return false;
        }
        account.runningJobs++;
        running.add(new Running(account, job));
        engine.submit(job);
        return true;
    }

    /** Passes on the result of a job, and charges its cost to its source. */
    private void finish(Running finished, JobResult result, Listener listener) {
        Account account = finished.account;
        Strategy strategy = account.share.strategy();
        if (account.steersSearch()) {
            corpus.add(result);
        } else {
            heldBack.add(result);
        }
        account.share.source().learn(finished.job, result);
        long cost = result.steps() + listener.take(strategy, result);
        throwIfQemuFailed(result);
        account.runningJobs--;
        account.testsRun += result.testsRun(strategy);
        account.spent += cost;
        if (account.steersSearch()) {
            spent += cost;
        }
    }

    private static void throwIfQemuFailed(JobResult result) {
        if (!result.errors().isEmpty()) {
            throw new GuestException(result.errors().get(0));
        }
    }

    /** Returns a row for each strategy that has a share. */
    public List<Row> rows() {
        return accounts.stream()
                .map(account -> account.share.strategy())
                .distinct()
                .map(this::row)
                .toList();
    }

    private Row row(Strategy strategy) {
        long testsRun = 0;
        long possible = 0;
        long cost = 0;
        Map<String, Long> leftOut = new LinkedHashMap<>();
        for (Account account : accounts) {
            if (account.share.strategy() == strategy) {
                testsRun += account.testsRun;
                possible += account.share.source().possible();
                cost += account.spent;
                leftOut.putAll(account.share.source().leftOut());
            }
        }
        // A total of 0 means that the number of possible tests is unknown. Otherwise it is at least the number run.
        return new Row(strategy, testsRun, possible == 0 ? 0 : Math.max(testsRun, possible), cost, leftOut);
    }
}
