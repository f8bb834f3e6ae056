package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.run.SearchSetup.Search;
import dev.pagetwin.checker.linux.run.budget.SearchClock;
import dev.pagetwin.checker.linux.run.budget.SearchExtension;
import dev.pagetwin.checker.linux.run.budget.TriageAllowance;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Engine;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Scheduler;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Strategy;
import dev.pagetwin.checker.linux.search.campaign.Journal;
import dev.pagetwin.checker.linux.triage.compare.Comparison;
import java.time.Duration;
import java.util.BitSet;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs a search for kernel failures, passes each failure to {@link Triage} to be judged, and decides when to stop. The
 * {@link Scheduler} chooses the tests, and calls this class back as its listener. A search ends:
 *
 * <ul>
 *   <li>at an interrupt;
 *   <li>with {@code --fail-fast} or in {@code explore}, at the first bug that fails the run;
 *   <li>with {@code --for}, when the time is up;
 *   <li>when no test is left; or
 *   <li>when its budget is used up. {@link SearchExtension} may raise the default budget of {@code --tree} once.
 * </ul>
 *
 * <p>Budgets are counted in steps. One step is the work of an average system call.
 *
 * <p>{@link KernelSearch} runs each search with {@link #runToEnd}. Before that, {@link CheckPlanner} may call
 * {@link #runEarlySearch}: a short search that needs no slow preparation. If that finds a new bug or is interrupted,
 * {@code runToEnd} is given the same search to continue. Otherwise it is given a new one.
 */
final class SearchDriver implements Scheduler.Listener {
    /** The share of the remaining progress bar that an extension of the search takes. */
    private static final double EXTENSION_PROGRESS = 0.5;

    private final KernelRun run;
    private final RunContext context;
    private final Triage triage;

    /** Given the kernel instructions that have run, tells whether too few of the patch's lines are covered. */
    private final Predicate<BitSet> needsMoreCoverage;

    /** An extra budget for judging failures, so that judging does not use up the search's own budget. */
    private final TriageAllowance allowance;

    // These two belong to the current search. See startNewSearch().

    /** Watches the results for a reason to go on beyond the budget. */
    private SearchExtension extension = new SearchExtension();

    /** Measures the time for {@code --for}. */
    private SearchClock clock = new SearchClock(/* reusedSteps= */ () -> 0);

    SearchDriver(KernelRun run, Triage triage, Predicate<BitSet> needsMoreCoverage) {
        this.run = run;
        this.context = run.context();
        this.triage = triage;
        this.needsMoreCoverage = needsMoreCoverage;
        this.allowance = new TriageAllowance(context.budget());
    }

    Triage triage() {
        return triage;
    }

    /**
     * Runs the early search for {@code steps} steps. The engine stays open, and {@link #runToEnd} reports the bugs
     * later. If QEMU fails, though, the engine is closed and the bugs are reported at once.
     *
     * @return whether it has found a new bug, or was interrupted
     */
    boolean runEarlySearch(Search search, long steps) {
        startNewSearch(search.engine());
        try {
            search.scheduler().runUntil(steps, search.engine(), this);
            return triage.hasBugThatFailsRun() || context.stop().shouldStop();
        } catch (RuntimeException e) {
            search.engine().close();
            reportCoverageAndBugs(search, /* completed= */ false);
            throw e;
        }
    }

    /**
     * Runs the search to its end, and reports its bugs even if QEMU fails.
     *
     * @return the confirmed differences from the kernel without the patch; null if an interrupt or a new bug has cut
     *     the search short
     */
    @Nullable
    Comparison runToEnd(Search search, SearchBudget budget) {
        // Only the early search can have found a bug by now. If it has, we are given that same search to continue.
        boolean continuesEarlySearch = triage.hasBugThatFailsRun();
        if (!continuesEarlySearch) {
            startNewSearch(search.engine());
        }
        boolean completed = false;
        try {
            search.scheduler().run(search.engine(), budget, this);
            Comparison comparison = confirmDifferences(search.corpus());
            completed = true;
            return comparison;
        } finally {
            reportCoverageAndBugs(search, completed);
        }
    }

    /**
     * Repeats the calls in which the two kernels have differed. Returns null if the search is cut short, so that the
     * report does not claim that there are no differences.
     */
    private @Nullable Comparison confirmDifferences(Corpus corpus) {
        context.progress().at("confirming differences", /* steps= */ 0, /* max= */ 0);
        if (triage.hasEndedEarly()) {
            return null;
        }
        Comparison comparison = Comparison.of(corpus, context.stop());
        // The repeated calls may fail. A bug's report names the strategy that found it, and repeating calls is not a
        // strategy. So name DIRECTED, which also tests single calls.
        triage.judgeFailures(Strategy.DIRECTED.toString(), comparison.failures());
        return context.stop().shouldStop() ? null : comparison;
    }

    /** Adds the search's coverage and bugs to those of the run. {@code completed} is false after an exception. */
    private void reportCoverageAndBugs(Search search, boolean completed) {
        run.runner().coverage().or(search.corpus().total().coverage());
        triage.report(completed);
    }

    private void startNewSearch(Engine engine) {
        extension = new SearchExtension();
        // With --resume, the engine is a Journal, which reuses saved results. The clock leaves out the time for that.
        clock = new SearchClock(engine instanceof Journal journal ? journal::reusedSteps : () -> 0);
    }

    /** Judges the failures in one result of the engine, and returns the steps that this costs the search's budget. */
    @Override
    public long take(Strategy strategy, JobResult result) {
        extension.add(result);
        long judgingSteps = triage.judgeFailures(strategy.toString(), result.failures());
        return allowance.payAndReturnUnpaidSteps(judgingSteps, triage.hasBugThatFailsRun());
    }

    /** Whether the search should stop now: it has ended early, or the time of {@code --for} is up. */
    @Override
    public boolean shouldStop() {
        Duration time = context.budget().time();
        return triage.hasEndedEarly() || (time != null && clock.elapsedMillis() >= time.toMillis());
    }

    /** Whether to extend a search that has used up its default budget. */
    @Override
    public boolean wantsMore(Corpus corpus) {
        BitSet executed = (BitSet) corpus.total().coverage().clone();
        executed.or(run.runner().coverage());
        String reasonToExtend =
                extension.reasonToExtend(corpus, triage.hasUnconfirmedBug(), needsMoreCoverage.test(executed));
        if (triage.hasBugThatFailsRun() || reasonToExtend == null) {
            return false;
        }
        OverallProgress.beginStage(context, EXTENSION_PROGRESS);
        run.summary().detailNote(Topic.BUDGET, "raised, for " + reasonToExtend);
        return true;
    }

    @Override
    public void progress(long spent, long budget) {
        Duration time = context.budget().time();
        String activity = "searching, " + Phrases.count(spent, "step")
                + (triage.hasBugThatFailsRun() ? ", a failure is saved" : "");
        if (time == null) {
            context.progress().at(activity, spent, budget);
        } else {
            context.progress().at(activity, clock.elapsedMillis(), time.toMillis());
        }
    }
}
