package dev.pagetwin.checker.linux.search;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts the work of one test generator, a {@link Source}. The {@link Scheduler} uses the count to decide which source
 * may submit the next <em>job</em>, a batch of tests. Each source has a weight, which sets its share of the work. Work
 * is counted in <em>steps</em>, each about the cost of one system call.
 */
final class SourceAccount {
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

    /** The kind of test under which the report lists this source's work. */
    Strategy strategy() {
        return share.strategy();
    }

    /** Whether the source's results influence which tests the other sources generate. */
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
     * The steps that the source will have spent per unit of weight if it gets one more job. The cost of the running
     * jobs and of that further job is not yet known, so each is counted as {@link SearchBudget#STEPS_PER_JOB}.
     */
    double stepsPerWeight() {
        return (spentSteps + (runningJobs + 1.0) * SearchBudget.STEPS_PER_JOB) / share.weight();
    }

    /**
     * Whether the source has stayed within its share of {@code steps}, with the weight read as a percentage. A weight
     * of 10 allows a tenth of them. This limit is for the sources that do not steer the search.
     */
    boolean isWithinPercentageOf(long steps) {
        return spentSteps * PERCENT <= steps * share.weight();
    }

    /** Sums the statistics of the accounts that belong to a strategy, and returns them as a row of the report. */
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
        // A total of 0 means that the number of possible tests is unknown. Otherwise it is at least the number run.
        long possibleOrUnknown = possibleTests == 0 ? 0 : Math.max(testsRun, possibleTests);
        return new Scheduler.StrategyTotals(strategy, testsRun, possibleOrUnknown, steps, leftOut);
    }
}
