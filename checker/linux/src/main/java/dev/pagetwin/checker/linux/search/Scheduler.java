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
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs the jobs of {@link Source}s, and gives each source its share of a budget. Which jobs run does not depend on the {@link Engine}. */
public final class Scheduler {
    /** How many jobs {@link #runAll} plans ahead. */
    private static final int JOBS_AHEAD = 16;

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
     * @param possible see {@link Source#possible}
     * @param cost in steps
     * @param leftOut see {@link Source#leftOut}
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

        /** The steps for each unit of weight, once the running jobs and one more have ended. */
        double load() {
            return (spent + (runningJobs + 1.0) * SearchBudget.JOB) / share.weight();
        }
    }

    private record Running(Account account, Job job) {}

    private final Corpus corpus;
    private final List<Account> accounts;
    private final Deque<Running> running = new ArrayDeque<>();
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
        }
    }

    /**
     * Searches until {@code limit} steps are spent in all. The engine stays open, so that {@link #run} can go on with it.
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

    private void submitJobs(long limit, Engine engine) {
        // Towards the end, only jobs that will still run are planned.
        long window = Math.min(SearchBudget.window(spent), 1 + (limit - spent) / SearchBudget.JOB / 2);
        while (running.size() < window) {
            Running next = plan();
            if (next == null) {
                return;
            }
            running.add(next);
            engine.submit(next.job);
        }
    }

    /** Takes a job from the source that has had the least of its share. Returns null if no source has one. */
    private @Nullable Running plan() {
        List<Account> byLoad = new ArrayList<>(accounts);
        byLoad.sort(Comparator.comparingDouble(Account::load));
        for (Account account : byLoad) {
            Job job = account.share.source().next();
            if (job != null) {
                account.runningJobs++;
                return new Running(account, job);
            }
        }
        return null;
    }

    private void finish(Running finished, JobResult result, Listener listener) {
        Account account = finished.account;
        Strategy strategy = account.share.strategy();
        corpus.add(result);
        account.share.source().learn(finished.job, result);
        long cost = result.steps() + listener.take(strategy, result);
        throwIfQemuFailed(result);
        account.runningJobs--;
        account.testsRun += result.testsRun(strategy);
        account.spent += cost;
        spent += cost;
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
        return new Row(strategy, testsRun, possible == 0 ? 0 : Math.max(testsRun, possible), cost, leftOut);
    }
}
