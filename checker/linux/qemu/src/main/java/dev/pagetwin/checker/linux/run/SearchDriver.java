package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.run.SearchSetup.Search;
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
import java.util.HashSet;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs a search, passes its failures to {@link Triage}, and decides when to stop. If {@link #runEarlySearch} finds a
 * new bug or is interrupted, {@link #runToEnd} is given the same search to continue, and otherwise a new one.
 */
final class SearchDriver implements Scheduler.Listener {
    private static final double EXTENSION_PROGRESS = 0.5;

    private final KernelRun run;
    private final RunContext context;
    private final Triage triage;

    private final Predicate<BitSet> needsMoreCoverage;

    /** An extra budget, so that judging failures does not use up the search's own. */
    private final TriageAllowance allowance;

    // These two belong to the current search.

    private SearchExtension extension = new SearchExtension();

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
     * Returns whether it has found a new bug, or was interrupted. The engine stays open, and {@link #runToEnd} reports
     * the bugs, unless QEMU fails.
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

    /** Reports the bugs even if QEMU fails. Returns null if an interrupt or a new bug has cut the search short. */
    @Nullable
    Comparison runToEnd(Search search, SearchBudget budget) {
        // Only the early search can have found a bug by now, and then this is that search.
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

    /** Null if the search is cut short, so that the report does not claim that there are no differences. */
    private @Nullable Comparison confirmDifferences(Corpus corpus) {
        context.progress().at("confirming differences", /* steps= */ 0, /* max= */ 0);
        if (triage.hasEndedEarly()) {
            return null;
        }
        Comparison comparison = Comparison.of(corpus, context.stop());
        // A report names the strategy that found a bug. Repeating is none, so name DIRECTED, which also tests single
        // calls.
        triage.judgeFailures(Strategy.DIRECTED.toString(), comparison.failures());
        return context.stop().shouldStop() ? null : comparison;
    }

    /** {@code completed} is false after an exception. */
    private void reportCoverageAndBugs(Search search, boolean completed) {
        run.runner().coverage().or(search.corpus().total().coverage());
        triage.report(completed);
    }

    private void startNewSearch(Engine engine) {
        extension = new SearchExtension();
        // The clock leaves out the time in which --resume reuses saved results.
        clock = new SearchClock(engine instanceof Journal journal ? journal::reusedSteps : () -> 0);
    }

    /** Returns the steps that judging the failures costs the search's budget. */
    @Override
    public long take(Strategy strategy, JobResult result) {
        extension.add(result);
        long judgingSteps = triage.judgeFailures(strategy.toString(), result.failures());
        return allowance.payAndReturnUnpaidSteps(judgingSteps, triage.hasBugThatFailsRun());
    }

    @Override
    public boolean shouldStop() {
        Duration time = context.budget().time();
        return triage.hasEndedEarly() || (time != null && clock.elapsedMillis() >= time.toMillis());
    }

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

    /**
     * An extra budget in steps for judging failures. Shrinking one old bug can cost as much as a whole search, and if
     * the search paid for that, a patch could pass after very few tests.
     */
    static final class TriageAllowance {
        private long stepsLeft;

        /** The allowance is zero if the budget gives a number of steps, as with {@code --steps}. */
        TriageAllowance(Budget budget) {
            stepsLeft = budget.steps() == null ? SearchBudget.FOR_PATCH.extended() : 0;
        }

        /** Returns the steps that the search has to pay. Once the run has failed, it pays all. */
        long payAndReturnUnpaidSteps(long steps, boolean runHasFailed) {
            long covered = runHasFailed ? 0 : Math.min(stepsLeft, steps);
            stepsLeft -= covered;
            return steps - covered;
        }
    }

    /**
     * The time for {@code --for}. It restarts whenever {@code --resume} has reused more results, so that only new work
     * counts.
     */
    private static final class SearchClock {
        private final LongSupplier reusedSteps;

        private long reusedStepsAtLastReading;
        private long startNanos = System.nanoTime();

        SearchClock(LongSupplier reusedSteps) {
            this.reusedSteps = reusedSteps;
        }

        /** The time since the start, or since a saved result was last reused. */
        long elapsedMillis() {
            if (reusedSteps.getAsLong() > reusedStepsAtLastReading) {
                reusedStepsAtLastReading = reusedSteps.getAsLong();
                startNanos = System.nanoTime();
            }
            return Duration.ofNanos(System.nanoTime() - startNanos).toMillis();
        }
    }

    /** Extends a search that has used up its default budget, if there are signs that more work could find a failure. */
    static final class SearchExtension {
        private final Set<Integer> sitesOfRaces = new HashSet<>();

        /** The places in the changed code that single calls have run, without fault injection. */
        private final Set<Integer> sitesOfSingleCalls = new HashSet<>();

        void add(JobResult result) {
            result.schedules().forEach(race -> sitesOfRaces.addAll(race.reach().sites()));
            result.transitions().stream()
                    .map(JobResult.TestedTransition::transition)
                    .filter(transition -> !transition.move().hasInjectedFailure())
                    .forEach(transition ->
                            sitesOfSingleCalls.addAll(transition.reach().sites()));
        }

        /** Returns why the search should go on, as the report words it, or null if it should end. */
        @Nullable
        String reasonToExtend(Corpus corpus, boolean hasUnconfirmedBug, boolean needsMoreCoverage) {
            if (hasUnconfirmedBug || corpus.changesBehaviour()) {
                return "a difference from the base";
            }
            if (needsMoreCoverage) {
                return "lines that had not run";
            }
            if (!sitesOfSingleCalls.containsAll(sitesOfRaces)) {
                return "changed code that only races reach";
            }
            return corpus.hasRecentlyFoundNewPath() ? "new paths through the patch" : null;
        }
    }
}
