package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.vm.GuestException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Gives each strategy its share of a {@link SearchBudget}. What it runs does not depend on the {@link Engine}. */
public final class Scheduler {
    /** The surroundings of a search. {@link #requested} ends it. */
    public interface Listener extends Stop {
        /** Takes each result, and returns the steps that its failures have cost. */
        long take(Strategy.Name strategy, JobResult result);

        void progress(long spent, long budget);

        /** Whether the search goes on to {@link SearchBudget#extended}. */
        default boolean wantsMore(Corpus corpus) {
            return false;
        }
    }

    /**
     * What one strategy has done.
     *
     * @param run in its {@link Strategy.Name#unit}
     * @param possible see {@link Strategy#possible}
     * @param cost in steps
     */
    public record Row(Strategy.Name strategy, long run, long possible, long cost, Map<String, Long> leftOut) {}

    private static final class Account {
        final Strategy.Name name;
        final Strategy strategy;
        long spent;
        long tests;
        int running;

        Account(Strategy.Name name, Strategy strategy) {
            this.name = name;
            this.strategy = strategy;
        }

        double used() {
            return (spent + (running + 1.0) * SearchBudget.JOB) / SearchBudget.share(name);
        }

        Row row() {
            long possible = strategy.possible();
            return new Row(name, tests, possible == 0 ? 0 : Math.max(tests, possible), spent, strategy.leftOut());
        }
    }

    private record Running(Account account, Job job) {}

    private final Corpus corpus;
    private final List<Account> accounts = new ArrayList<>();
    private final Deque<Running> running = new ArrayDeque<>();
    private long spent;

    public Scheduler(Corpus corpus, Map<Strategy.Name, Strategy> strategies) {
        this.corpus = corpus;
        for (Map.Entry<Strategy.Name, Strategy> one : new TreeMap<>(strategies).entrySet()) {
            accounts.add(new Account(one.getKey(), one.getValue()));
        }
    }

    /** Searches until the budget is spent, no strategy has work, or the listener says so. Closes the engine. */
    public void run(Engine engine, SearchBudget budget, Listener listener) {
        try (engine) {
            runUntil(budget.steps(), engine, listener);
            if (budget.extended() > spent && !listener.requested() && listener.wantsMore(corpus)) {
                runUntil(budget.extended(), engine, listener);
            }
        }
    }

    private void runUntil(long limit, Engine engine, Listener listener) {
        while (spent < limit && !listener.requested()) {
            listener.progress(spent, limit);
            // Towards the end it plans only what will still run.
            long window = Math.min(SearchBudget.window(spent), 1 + (limit - spent) / SearchBudget.JOB / 2);
            for (Running next; running.size() < window && (next = plan()) != null; ) {
                running.add(next);
                engine.submit(next.job);
            }
            Running oldest = running.poll();
            if (oldest == null) {
                return;
            }
            JobResult result = engine.take();
            Account account = oldest.account;
            corpus.add(result);
            account.strategy.learn(oldest.job, result);
            long cost = result.statistics().get(Statistics.STEPS) + listener.take(account.name, result);
            if (!result.errors().isEmpty()) {
                throw new GuestException(result.errors().get(0));
            }
            account.running--;
            account.tests += result.statistics().get(account.name.unit() + "s");
            account.spent += cost;
            spent += cost;
        }
    }

    /** A job of the strategy that has had the least of its share, among those that have one. */
    private @Nullable Running plan() {
        for (Account account : accounts.stream()
                .sorted(Comparator.comparingDouble(Account::used))
                .toList()) {
            Job job = account.strategy.next();
            if (job != null) {
                account.running++;
                return new Running(account, job);
            }
        }
        return null;
    }

    public List<Row> rows() {
        return accounts.stream().map(Account::row).toList();
    }
}
