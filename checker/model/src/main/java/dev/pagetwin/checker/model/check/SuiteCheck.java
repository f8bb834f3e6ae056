package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.explore.engine.WorkerPool;
import dev.pagetwin.checker.model.random.PlannedRun;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.suite.SuitePart;
import java.util.EnumSet;
import java.util.List;
import java.util.StringJoiner;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs the implementation's test suite as a stage of pagetwin's self-test, and holds the result. The stage stops at the
 * first new failure, which is a failure that the user has not listed as known.
 *
 * <p>The suite has parts, such as snapshots and large machines. To <em>plan</em> a part is to build its list of test
 * runs. The part for core mm is left out, because the random search of {@code check} has already covered it.
 *
 * @param summary a text that lists the parts that have run
 * @param failedRun the run that has failed, or null
 * @param failure that run's failure, or null
 */
record SuiteCheck(String summary, @Nullable PlannedRun failedRun, RandomSearch.@Nullable FailingRun failure) {
    /**
     * The result of one planned run.
     *
     * @param hasRun false if the user has interrupted the check before this run began
     * @param isNew whether the run has failed, and the failure is not already known
     */
    private record Outcome(boolean hasRun, RandomSearch.@Nullable FailingRun failure, boolean isNew) {}

    /**
     * Plans the parts in parallel, and then runs them one after the other.
     *
     * @param search the random search that ran before the suite. If it ran only a fraction of its default steps, the
     *     suite executes the same fraction of each part's runs
     */
    static SuiteCheck run(BudgetedSearch search, int threads, RunContext context) {
        List<SuitePart> parts = List.copyOf(EnumSet.complementOf(EnumSet.of(SuitePart.CORE_MM)));
        context.progress().at("planning the suite", 0, parts.size());
        // inOrder runs the tasks in parallel, and returns a supplier for the result of each, in the tasks' order.
        List<Supplier<List<PlannedRun>>> plans = WorkerPool.inOrder(
                threads,
                parts.size(),
                index -> planUnlessStopped(parts.get(index), context),
                /* isLast= */ plan -> false);
        StringJoiner summary = new StringJoiner(", ");
        for (SuitePart part : parts) {
            context.progress().at("testing " + subject(part), parts.indexOf(part), parts.size());
            List<PlannedRun> planned = plans.get(parts.indexOf(part)).get();
            List<PlannedRun> runs = pickEvenly(planned, search.fractionOfDefaultSteps());
            int done = 0;
            // Run in parallel, and start no further run after a new failure.
            List<Supplier<Outcome>> results = WorkerPool.inOrder(
                    threads,
                    runs.size(),
                    index -> execute(runs.get(index), search, context.stop()),
                    /* isLast= */ Outcome::isNew);
            for (Supplier<Outcome> result : results) {
                Outcome outcome = result.get();
                RandomSearch.FailingRun failure = outcome.failure();
                if (!outcome.hasRun()) {
                    break;
                }
                if (outcome.isNew()) {
                    return new SuiteCheck(summary.toString(), /* failedRun= */ runs.get(done), failure);
                }
                if (failure != null) {
                    search.addKnown(failure);
                }
                done++;
            }
            summary.add(describePart(part, done, planned.size()));
        }
        return new SuiteCheck(summary.toString(), /* failedRun= */ null, /* failure= */ null);
    }

    private static List<PlannedRun> planUnlessStopped(SuitePart part, RunContext context) {
        return context.stop().shouldStop() ? List.of() : part.runs(context.seed());
    }

    /** A phrase such as "snapshots (3 of 12 runs)", or "snapshots (12 runs)" if all were done. */
    private static String describePart(SuitePart part, int runsDone, int runsPlanned) {
        String share = runsDone < runsPlanned ? runsDone + " of " : "";
        return subject(part) + " (" + share + Phrases.count(runsPlanned, "run") + ")";
    }

    /** Picks a fraction (0 to 1) of the runs, evenly spaced. For example, 0.25 of 12 runs are the runs 0, 4 and 8. */
    private static List<PlannedRun> pickEvenly(List<PlannedRun> runs, double fraction) {
        int count = (int) Math.ceil(fraction * runs.size());
        return IntStream.range(0, count)
                .mapToObj(i -> runs.get(i * runs.size() / count))
                .toList();
    }

    private static Outcome execute(PlannedRun run, BudgetedSearch search, Stop stop) {
        if (stop.shouldStop()) {
            return new Outcome(/* hasRun= */ false, /* failure= */ null, /* isNew= */ false);
        }
        RandomSearch.FailingRun failure = run.execute();
        return new Outcome(/* hasRun= */ true, failure, /* isNew= */ failure != null && search.isNew(failure));
    }

    /** The name of a part in the output, in words that a user understands without knowing the implementation. */
    private static String subject(SuitePart part) {
        return switch (part) {
            case TAG_STORES -> "other stores of tags";
            case HOOK_ADAPTERS -> "sample designs";
            case HOOK_CALLS -> "hook calls";
            case BULK_CALLS -> "calls on many pages";
            case FAST_LOOPS -> "optimised loops";
            case SNAPSHOTS -> "snapshots";
            case SIZE_THRESHOLDS -> "large machines";
            default -> part.text();
        };
    }
}
