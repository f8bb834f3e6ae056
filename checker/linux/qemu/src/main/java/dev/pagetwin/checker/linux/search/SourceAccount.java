package dev.pagetwin.checker.linux.search;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Counts the work of one {@link Source}. */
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
