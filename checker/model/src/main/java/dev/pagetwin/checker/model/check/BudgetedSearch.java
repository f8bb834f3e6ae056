package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.random.BatchWorkers;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.RandomSearch.FailingRun;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.report.UnreachedCoverage;
import dev.pagetwin.checker.model.report.html.Throughput;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.spec.preset.Preset;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.MonotonicNonNull;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs the random search until a new failure, or the end of its budget. Once it has run the default's steps, it is
 * extended while something is untested. It is also extended after a mere difference of states, since a crash or a
 * violated property makes a clearer report.
 */
final class BudgetedSearch {
    private static final long STEPS_PER_EXTENSION = 5_000;

    private static final int MAX_EXTENSIONS = 60;

    /** Counting the default's steps plans the exhaustive runs, which would take longer than a shorter search. */
    private static final long STEPS_WORTH_PLANNING = 10_000;

    private static final String CHART_LABEL = "all presets";

    private final RunSchedule schedule;

    private final RandomSearch search;

    private final SearchGaps untested;

    private final KnownFailureLog knownFailures;

    private final RunContext context;

    private final Throughput throughput = new Throughput();

    private final long startNanos = System.nanoTime();

    /** The user's {@code --for}, which begins with the first turn. */
    private @MonotonicNonNull Limit timeLimit;

    private long extraSteps;

    /** @param checksChosenDesign a chosen design may make operations impossible, so no extension looks for those */
    BudgetedSearch(
            RunSchedule schedule,
            RandomSearch search,
            boolean checksChosenDesign,
            KnownFailureLog knownFailures,
            RunContext context) {
        this.schedule = schedule;
        this.search = search;
        this.untested = new SearchGaps(search, checksChosenDesign);
        this.knownFailures = knownFailures;
        this.context = context;
    }

    /** Goes on until about so many runs after the replays. Returns the first new failure, or null. */
    @Nullable
    FailingRun runFirst(long runs) {
        Limit rest = restOfBudget(runs);
        return isSpent(rest)
                ? null
                : withClearCause(searchForNewFailure(rest.pausingAt(schedule.replayCount() + runs)));
    }

    boolean isSpent() {
        return isSpent(restOfBudget(/* runs= */ 0));
    }

    /** Even the smallest budget gets one turn. */
    private boolean isSpent(Limit rest) {
        return search.runs() > 0 && rest.isReached(/* stepsDone= */ 0);
    }

    private Limit restOfBudget(long runs) {
        Duration time = context.budget().time();
        if (time == null) {
            long stepsLeft = budgetSteps(runs) - search.coverage().steps();
            return Limit.ofSteps(stepsLeft).withStopSignal(context.stop());
        }
        if (timeLimit == null) {
            timeLimit = Limit.ofTime(time).withStopSignal(context.stop());
        }
        return timeLimit;
    }

    private long budgetSteps(long runs) {
        Long chosen = context.budget().steps();
        return chosen == null ? defaultSteps(runs) : chosen;
    }

    /**
     * The default budget depends on the exhaustive runs, which take long to plan. So a search that has not come to
     * them, and will not within {@code runs}, gets a lower bound.
     */
    private long defaultSteps(long runs) {
        boolean isEarly = Math.max(runs, search.runs() - schedule.replayCount()) <= RunSchedule.RUNS_BEFORE_EXHAUSTIVE;
        return isEarly ? schedule.defaultRandomSteps() : schedule.defaultSteps();
    }

    @Nullable
    FailingRun runToEnd() {
        FailingRun found = runFirst(RunSchedule.RUNS_BEFORE_EXHAUSTIVE);
        if (found != null) {
            return found;
        }
        Limit rest = restOfBudget(Long.MAX_VALUE);
        found = isSpent(rest) ? null : searchForNewFailure(rest);
        while (found == null && mayExtend() && untested.hasGap()) {
            found = extendForUntested();
        }
        return withClearCause(found);
    }

    private @Nullable FailingRun withClearCause(@Nullable FailingRun found) {
        if (found == null || hasClearCause(found)) {
            return found;
        }
        FailingRun clearer = extendToFindClearCause();
        return clearer == null ? found : clearer;
    }

    private @Nullable FailingRun searchForNewFailure(Limit limit) {
        return continueSearch(limit, /* stopsAt= */ knownFailures::isNew, /* onOtherFailure= */ knownFailures::add);
    }

    private boolean mayExtend() {
        return !context.stop().shouldStop() && !wasCutShort() && extraSteps < MAX_EXTENSIONS * STEPS_PER_EXTENSION;
    }

    /** Whether {@code --steps} or {@code --for} has ended the search before the default budget would. */
    private boolean wasCutShort() {
        long steps = search.coverage().steps();
        // The first comparison spares a short search the planning of the exhaustive runs.
        return !context.budget().equals(Budget.DEFAULT)
                && (steps < schedule.defaultRandomSteps() || steps < schedule.defaultSteps());
    }

    /** The budget that is extended over the gaps. Null without a gap, or if this search had that budget. */
    @Nullable
    String budgetNeeded() {
        if (context.stop().shouldStop() || !wasCutShort() || !untested.hasGap()) {
            return null;
        }
        if (search.coverage().steps() < STEPS_WORTH_PLANNING) {
            return "the default budget";
        }
        return "the default budget, or at least --steps " + schedule.defaultSteps();
    }

    /** Keeps an unlucky seed from leaving something untested. */
    private @Nullable FailingRun extendForUntested() {
        extraSteps += STEPS_PER_EXTENSION;
        List<Preset> presets = untested.presetsForMissingOperations(schedule.presets());
        return presets.isEmpty() ? searchForNewFailure(Limit.ofSteps(STEPS_PER_EXTENSION)) : searchOnly(presets);
    }

    private @Nullable FailingRun searchOnly(List<Preset> presets) {
        // A search normally begins by replaying saved counterexamples. The main search has done that, so skip it here.
        RunSchedule scheduleOfPresets = schedule.forOtherPresetsWithoutReplays(presets);
        RandomSearch separate = new RandomSearch(scheduleOfPresets, BatchWorkers.threads(1));
        separate.setUnwantedFailureListener(knownFailures::add);
        long seedOfExtension = context.seed() + extraSteps;
        Limit limit = Limit.ofSteps(STEPS_PER_EXTENSION).withStopSignal(context.stop());
        FailingRun found = separate.run(seedOfExtension, limit, progress(), knownFailures::isNew);
        search.addTotalsOf(separate);
        return found;
    }

    private @Nullable FailingRun extendToFindClearCause() {
        Predicate<FailingRun> isClearAndNew = failure -> hasClearCause(failure) && knownFailures.isNew(failure);
        Consumer<FailingRun> ignore = _ -> {};
        return continueSearch(Limit.ofSteps(STEPS_PER_EXTENSION), isClearAndNew, ignore);
    }

    private static boolean hasClearCause(FailingRun found) {
        List<String> violatedProperties = found.divergence().broken();
        return !violatedProperties.isEmpty() || found.divergence().failure() == FailureClass.CRASH;
    }

    private @Nullable FailingRun continueSearch(
            Limit limit, Predicate<FailingRun> stopsAt, Consumer<FailingRun> onOtherFailure) {
        search.setUnwantedFailureListener(onOtherFailure);
        try {
            // run() resumes where its previous call stopped, so the same seed does not start the search over.
            return search.run(context.seed(), limit.withStopSignal(context.stop()), progress(), stopsAt);
        } catch (UncheckedIOException e) {
            throw new BadInput("check: cannot continue, " + Output.reason(Objects.requireNonNull(e.getCause())));
        }
    }

    private Progress progress() {
        // "done" and "total" cover only the current call of search.run(), not the whole budget, so they are ignored.
        return (activity, _, _) -> showProgress(activity);
    }

    private void showProgress(String activity) {
        long steps = search.coverage().steps();
        throughput.recordSample(CHART_LABEL, steps);
        String text = steps == 0 ? activity : Phrases.count(steps, "random step");
        Duration time = context.budget().time();
        if (time == null) {
            context.progress().at(text, steps, budgetSteps(/* runs= */ 0) + extraSteps);
        } else {
            context.progress().at(text, System.nanoTime() - startNanos, time.toNanos());
        }
    }

    String describeBudget() {
        Duration time = context.budget().time();
        if (time == null) {
            Long steps = context.budget().steps();
            return steps == null ? "the default steps" : String.format(Locale.ROOT, "%,d steps", steps);
        }
        long millis = time.toMillis();
        return millis % 1000 == 0 ? millis / 1000 + " s" : millis + " ms";
    }

    boolean hasDefaultStepsOrMore() {
        return context.budget().time() == null && budgetSteps(Long.MAX_VALUE) >= schedule.defaultSteps();
    }

    /** The steps that have run, as a share of the default's, from 0 to 1. */
    double shareOfDefaultBudget() {
        return Math.min(1, (double) search.coverage().steps() / defaultSteps(/* runs= */ 0));
    }

    long extraSteps() {
        return extraSteps;
    }

    Throughput throughput() {
        return throughput;
    }

    /**
     * The required operations and situations that a search has not reached yet. Operations that a chosen design makes
     * impossible do not count.
     */
    private record SearchGaps(RandomSearch search, boolean checksChosenDesign) {
        boolean hasGap() {
            return !requiredButMissing().isEmpty()
                    || !search.coverage().conditionsNeverMet().isEmpty();
        }

        List<Preset> presetsForMissingOperations(List<Preset> presets) {
            List<String> missing = requiredButMissing();
            return presets.stream()
                    .filter(preset -> preset.isTiny() && enablesAny(preset, missing))
                    .toList();
        }

        private List<String> requiredButMissing() {
            return new UnreachedCoverage(search.rows(), search.coverage(), checksChosenDesign).requiredButMissing();
        }

        private static boolean enablesAny(Preset preset, List<String> operations) {
            return !Collections.disjoint(UnreachedCoverage.operationsOf(preset.name()), operations);
        }
    }
}
