package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.RunContext;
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
 * Runs the implementation's test suite as a stage of pagetwin's self-test. The suite has <em>parts</em>, such as
 * snapshots and large machines, and each part plans a list of test runs. The stage stops at the first new failure,
 * which is a failure that the user has not listed as known.
 */
final class SuiteCheck {
    /** The part for core mm is left out, because the random search of {@code check} has already covered it. */
    private static final List<SuitePart> PARTS = List.copyOf(EnumSet.complementOf(EnumSet.of(SuitePart.CORE_MM)));

    /** The share of each part's runs to execute, from 0 to 1. A short check executes only some. */
    private final double fraction;

    private final KnownFailureLog knownFailures;
    private final int threads;
    private final RunContext context;

    /**
     * The result of the stage.
     *
     * @param summary a text that lists the parts that have run
     * @param failedRun the run that has failed, or null
     * @param failure that run's failure, or null
     */
    record Result(String summary, @Nullable PlannedRun failedRun, RandomSearch.@Nullable FailingRun failure) {}

    /** How one run has ended. A run is skipped if the user has interrupted the check before it began. */
    private enum Status {
        PASSED,
        KNOWN_FAILURE,
        NEW_FAILURE,
        SKIPPED
    }

    /** The status of one run, and its failure if it has failed. */
    private record Outcome(Status status, RandomSearch.@Nullable FailingRun failure) {}

    SuiteCheck(double fraction, KnownFailureLog knownFailures, int threads, RunContext context) {
        this.fraction = fraction;
        this.knownFailures = knownFailures;
        this.threads = threads;
        this.context = context;
    }

    /** Runs the parts one after the other. */
    Result run() {
        List<Supplier<List<PlannedRun>>> plans = planPartsInParallel();
        StringJoiner summary = new StringJoiner(", ");
        for (int i = 0; i < PARTS.size(); i++) {
            SuitePart part = PARTS.get(i);
            context.progress().at("testing " + nameForUser(part), i, PARTS.size());
            List<PlannedRun> planned = plans.get(i).get();
            List<PlannedRun> picked = pickEvenly(planned, fraction);
            int runsDone = 0;
            for (Supplier<Outcome> result : executeInParallel(picked)) {
                Outcome outcome = result.get();
                RandomSearch.FailingRun failure = outcome.failure();
                if (outcome.status() == Status.SKIPPED) {
                    break;
                }
                if (outcome.status() == Status.NEW_FAILURE) {
                    return new Result(summary.toString(), /* failedRun= */ picked.get(runsDone), failure);
                }
                if (failure != null) {
                    knownFailures.add(failure);
                }
                runsDone++;
            }
            summary.add(describePart(part, runsDone, planned.size()));
        }
        return new Result(summary.toString(), /* failedRun= */ null, /* failure= */ null);
    }

    /** Returns the runs of each part. A supplier gives a part's runs, or rethrows what the planning has thrown. */
    private List<Supplier<List<PlannedRun>>> planPartsInParallel() {
        context.progress().at("planning the suite", 0, PARTS.size());
        return WorkerPool.runNumberedTasks(
                threads, PARTS.size(), index -> planUnlessStopped(PARTS.get(index)), /* stopsAt= */ _ -> false);
    }

    private List<PlannedRun> planUnlessStopped(SuitePart part) {
        return context.stop().shouldStop() ? List.of() : part.runs(context.seed());
    }

    /** Picks a fraction (0 to 1) of the runs, evenly spaced. For example, 0.25 of 12 runs are the runs 0, 4 and 8. */
    private static List<PlannedRun> pickEvenly(List<PlannedRun> runs, double fraction) {
        int count = (int) Math.ceil(fraction * runs.size());
        return IntStream.range(0, count)
                .mapToObj(i -> runs.get(i * runs.size() / count))
                .toList();
    }

    /** Returns the outcomes in the order of the runs. No further run starts after a new failure. */
    private List<Supplier<Outcome>> executeInParallel(List<PlannedRun> runs) {
        return WorkerPool.runNumberedTasks(
                threads,
                runs.size(),
                index -> execute(runs.get(index)),
                /* stopsAt= */ (Outcome outcome) -> outcome.status() == Status.NEW_FAILURE);
    }

    private Outcome execute(PlannedRun run) {
        if (context.stop().shouldStop()) {
            return new Outcome(Status.SKIPPED, /* failure= */ null);
        }
        RandomSearch.FailingRun failure = run.execute();
        if (failure == null) {
            return new Outcome(Status.PASSED, /* failure= */ null);
        }
        return new Outcome(knownFailures.isNew(failure) ? Status.NEW_FAILURE : Status.KNOWN_FAILURE, failure);
    }

    /** A phrase such as "snapshots (3 of 12 runs)", or "snapshots (12 runs)" if all were done. */
    private static String describePart(SuitePart part, int runsDone, int runsPlanned) {
        String share = runsDone < runsPlanned ? runsDone + " of " : "";
        return nameForUser(part) + " (" + share + Phrases.count(runsPlanned, "run") + ")";
    }

    /** The name of a part in the output, in words that a user understands without knowing the implementation. */
    private static String nameForUser(SuitePart part) {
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
