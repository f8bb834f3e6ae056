package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.coverage.ThresholdReach;
import dev.pagetwin.checker.model.explore.engine.WorkerPool;
import dev.pagetwin.checker.model.random.PlannedRun;
import dev.pagetwin.checker.model.random.RandomSearch.FailingRun;
import dev.pagetwin.checker.model.random.suite.SuitePart;
import dev.pagetwin.impl.Thresholds;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs the implementation's test suite in turns, each up to a larger share of every part. */
final class SuiteCheck {
    /**
     * First the parts that are quick to plan, and whose code the random search does not run. That search is the part
     * for core mm.
     */
    private static final List<SuitePart> PARTS = List.of(
            SuitePart.TINY_THRESHOLDS,
            SuitePart.BULK_CALLS,
            SuitePart.FAST_LOOPS,
            SuitePart.BULK_SEARCH,
            SuitePart.SPILLED_TAGS,
            SuitePart.LARGE_FOLIOS,
            SuitePart.TAG_STORES,
            SuitePart.CONTPTE,
            SuitePart.TAG_STORAGE,
            SuitePart.HOOK_CALLS,
            SuitePart.HOOK_ADAPTERS,
            SuitePart.SNAPSHOTS,
            SuitePart.REAL_THRESHOLDS);

    /** These find mistakes in the optimised code, which the other parts seldom reach. So they end sooner. */
    private static final Set<SuitePart> EARLY_PARTS =
            Set.of(SuitePart.TINY_THRESHOLDS, SuitePart.BULK_SEARCH, SuitePart.SPILLED_TAGS);

    /** How many times as fast as the other parts. */
    private static final int PACE_OF_EARLY_PARTS = 16;

    private static final double GOLDEN_RATIO = (1 + Math.sqrt(5)) / 2;

    private final KnownFailureLog knownFailures;
    private final ThresholdReach reach;
    private final int threads;
    private final RunContext context;
    private final Map<SuitePart, Plan> plans = new EnumMap<>(SuitePart.class);

    record Failure(PlannedRun run, FailingRun found) {}

    private static final class Plan {
        final List<PlannedRun> runs;
        int done;

        Plan(List<PlannedRun> runs) {
            this.runs = spreadEvenly(runs);
        }
    }

    /** @param hasRun false if the user had interrupted the check */
    private record Outcome(boolean hasRun, @Nullable FailingRun failure, boolean isNewFailure) {}

    SuiteCheck(KnownFailureLog knownFailures, ThresholdReach reach, int threads, RunContext context) {
        this.knownFailures = knownFailures;
        this.reach = reach;
        this.threads = threads;
        this.context = context;
    }

    /** Reorders a list so that each prefix is spread over all of it. */
    static <T> List<T> spreadEvenly(List<T> items) {
        return IntStream.range(0, items.size())
                .boxed()
                .sorted(Comparator.comparingDouble(index -> index * GOLDEN_RATIO % 1))
                .map(items::get)
                .toList();
    }

    /**
     * Goes on until each part has run this share of its runs. Returns the first new failure, or null.
     *
     * @throws Unsupported only in the last turn. A wrong fast loop may seem unused, and a later turn may find its bug
     */
    @Nullable
    Failure runUpTo(double share, boolean isLastTurn, Progress progress) {
        for (SuitePart part : PARTS) {
            if (context.stop().shouldStop()) {
                break;
            }
            progress.at("testing " + nameForUser(part), PARTS.indexOf(part), PARTS.size());
            try {
                double shareOfPart = EARLY_PARTS.contains(part) ? earlyShare(share, isLastTurn) : share;
                Failure failure =
                        runUpTo(shareOfPart, plans.computeIfAbsent(part, _ -> new Plan(part.runs(context.seed()))));
                if (failure != null) {
                    return failure;
                }
            } catch (Unsupported undecided) {
                if (isLastTurn) {
                    throw undecided;
                }
            }
        }
        return null;
    }

    /** The last turn of a small budget gets no more than its share. */
    static double earlyShare(double share, boolean isLastTurn) {
        return isLastTurn ? share : Math.min(1, share * PACE_OF_EARLY_PARTS);
    }

    private @Nullable Failure runUpTo(double share, Plan plan) {
        int end = Math.max(plan.done, (int) Math.ceil(share * plan.runs.size()));
        List<PlannedRun> runs = plan.runs.subList(plan.done, end);
        for (Supplier<Outcome> result : WorkerPool.runNumberedTasks(
                threads, runs.size(), index -> execute(runs.get(index)), /* stopsAt= */ Outcome::isNewFailure)) {
            Outcome outcome = result.get();
            if (!outcome.hasRun()) {
                break;
            }
            FailingRun failure = outcome.failure();
            if (failure != null && outcome.isNewFailure()) {
                return new Failure(plan.runs.get(plan.done), failure);
            }
            if (failure != null) {
                knownFailures.add(failure);
            }
            plan.done++;
        }
        return null;
    }

    private Outcome execute(PlannedRun run) {
        if (context.stop().shouldStop()) {
            return new Outcome(/* hasRun= */ false, /* failure= */ null, /* isNewFailure= */ false);
        }
        FailingRun failure = Thresholds.observedBy(reach).call(run::execute);
        return new Outcome(/* hasRun= */ true, failure, failure != null && knownFailures.isNew(failure));
    }

    /** What has run, such as "snapshots (3 of 12 runs)". Null if no part has had a turn. */
    @Nullable
    String summary() {
        if (plans.isEmpty()) {
            return null;
        }
        return plans.entrySet().stream()
                .map(entry -> describe(entry.getKey(), entry.getValue()))
                .collect(Collectors.joining(", "));
    }

    private static String describe(SuitePart part, Plan plan) {
        String share = plan.done < plan.runs.size() ? plan.done + " of " : "";
        return nameForUser(part) + " (" + share + Phrases.count(plan.runs.size(), "run") + ")";
    }

    private static String nameForUser(SuitePart part) {
        return switch (part) {
            case TAG_STORES -> "other stores of tags";
            case HOOK_ADAPTERS -> "sample designs";
            case HOOK_CALLS -> "hook calls";
            case BULK_CALLS -> "calls on many pages";
            case FAST_LOOPS -> "optimised loops";
            case SNAPSHOTS -> "snapshots";
            case BULK_SEARCH -> "calls on ranges in each state";
            case TINY_THRESHOLDS -> "overflows of tiny counters";
            case REAL_THRESHOLDS -> "large machines";
            default -> part.text();
        };
    }
}
