package dev.pagetwin.checker.linux.search;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The work that the {@link Scheduler} has done for one {@link Source}, which decides when that source gets its next
 * job.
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
     * The steps that the source will have spent per unit of weight if it gets one more job. The running jobs and that
     * further job are counted at the nominal cost of a job.
     */
    double load() {
        return (spentSteps + (runningJobs + 1.0) * SearchBudget.STEPS_PER_JOB) / share.weight();
    }

    /** Whether the source has spent at most as many percent of {@code steps} as its weight says. */
    boolean isWithinPercentageOf(long steps) {
        return spentSteps * PERCENT <= steps * share.weight();
    }

    /** Sums the statistics of those accounts that belong to a strategy. */
    static Scheduler.Row summarize(Strategy strategy, List<SourceAccount> accounts) {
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
        return new Scheduler.Row(strategy, testsRun, possibleOrUnknown, steps, leftOut);
    }
}
