package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.random.BatchWorkers;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.report.html.Throughput;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.spec.preset.Preset;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs the random search of a {@link RandomCheck} until it finds a new failure, or has spent its budget of steps or
 * time. In two cases it then goes on for a few thousand steps, which is called an <em>extension</em>:
 *
 * <ul>
 *   <li>Nothing has failed, but something is still untested, such as an operation that never ran.
 *   <li>The failure is a mere difference between the states of the two models. A crash, or a violated property such as
 *       {@code NoLostTags}, would make a clearer report.
 * </ul>
 */
final class BudgetedSearch {
    private static final long STEPS_PER_EXTENSION = 5_000;

    /** The most extensions that may be spent on what is still untested. */
    private static final int MAX_EXTENSIONS = 60;

    /** Says which kind of random run comes when. */
    private final RunSchedule schedule;

    private final RandomSearch search;

    /** Tells what the search has not tested yet. */
    private final SearchGaps gaps;

    /** The failures that the user already knows. The search notes them here, and goes on. */
    private final KnownFailureLog knownFailures;

    /** The budget, the seed, the signal to stop and the progress display. */
    private final RunContext context;

    /** Samples the steps over time, for the HTML report. */
    private final Throughput throughput = new Throughput();

    private final long startNanos = System.nanoTime();

    /** The user's {@code --steps}, or else the default number. */
    private final long budgetSteps;

    /** The steps that the extensions have added to the budget. */
    private long extraSteps;

    /**
     * Prepares a search.
     *
     * @param search the search to run, which follows {@code schedule}
     * @param testsUserDesign false if pagetwin's own implementation is tested
     */
    BudgetedSearch(
            RunSchedule schedule,
            RandomSearch search,
            boolean testsUserDesign,
            KnownFailureLog knownFailures,
            RunContext context) {
        this.schedule = schedule;
        this.search = search;
        this.gaps = new SearchGaps(search, testsUserDesign);
        this.knownFailures = knownFailures;
        this.context = context;
        this.budgetSteps = Objects.requireNonNullElse(context.budget().steps(), schedule.defaultSteps());
    }

    /** Returns the first new failure, or null. */
    RandomSearch.@Nullable FailingRun run() {
        Duration time = context.budget().time();
        RandomSearch.FailingRun found =
                searchForNewFailure(time == null ? Limit.ofSteps(budgetSteps) : Limit.ofTime(time));
        while (found == null && mayExtend() && gaps.hasGap()) {
            found = extendToCloseGaps();
        }
        if (found == null || hasClearCause(found)) {
            return found;
        }
        RandomSearch.FailingRun clearer = extendToFindClearCause();
        return clearer == null ? found : clearer;
    }

    private RandomSearch.@Nullable FailingRun searchForNewFailure(Limit limit) {
        // The search stops at a new failure, so it passes only the known failures to the listener.
        search.setUnwantedFailureListener(knownFailures::add);
        return continueSearch(limit, knownFailures::isNew);
    }

    /** A budget that the user has given with {@code --steps} is not extended for what is untested. */
    private boolean mayExtend() {
        boolean userHasSetSteps = context.budget().steps() != null;
        return !userHasSetSteps
                && extraSteps < MAX_EXTENSIONS * STEPS_PER_EXTENSION
                && !context.stop().shouldStop();
    }

    /**
     * Runs one extension, so that an unlucky seed or a slow host leaves nothing untested. If some <em>presets</em>
     * (named machine configurations) enable an operation that never ran, the extension searches only those.
     */
    private RandomSearch.@Nullable FailingRun extendToCloseGaps() {
        extraSteps += STEPS_PER_EXTENSION;
        List<Preset> presets = gaps.presetsForMissingOperations(schedule.presets());
        return presets.isEmpty() ? searchForNewFailure(Limit.ofSteps(STEPS_PER_EXTENSION)) : searchOnly(presets);
    }

    /** Runs a separate search of these presets, and adds what it has tested to the totals of the main search. */
    private RandomSearch.@Nullable FailingRun searchOnly(List<Preset> presets) {
        RandomSearch separate = new RandomSearch(schedule.forOtherPresetsWithoutReplays(presets), BatchWorkers.threads(1));
        separate.setUnwantedFailureListener(knownFailures::add);
        long seedOfExtension = context.seed() + extraSteps;
        Limit limit = Limit.ofSteps(STEPS_PER_EXTENSION).withStopSignal(context.stop());
        RandomSearch.FailingRun found = separate.run(seedOfExtension, limit, progress(), knownFailures::isNew);
        search.addTotalsOf(separate);
        return found;
    }

    private RandomSearch.@Nullable FailingRun extendToFindClearCause() {
        // This search also skips new failures, if they have no clear cause. They must not be noted as known.
        search.setUnwantedFailureListener(failure -> {});
        return continueSearch(
                Limit.ofSteps(STEPS_PER_EXTENSION), failure -> hasClearCause(failure) && knownFailures.isNew(failure));
    }

    /** Whether a failure violates a named property, or is a crash of the design. */
    private static boolean hasClearCause(RandomSearch.FailingRun found) {
        return !found.divergence().broken().isEmpty() || found.divergence().failure() == FailureClass.CRASH;
    }

    /**
     * Continues the search up to a limit, or until the user interrupts it. Returns the first failure that is wanted, or
     * null.
     */
    private RandomSearch.@Nullable FailingRun continueSearch(Limit limit, Predicate<RandomSearch.FailingRun> wanted) {
        try {
            return search.run(context.seed(), limit.withStopSignal(context.stop()), progress(), wanted);
        } catch (UncheckedIOException e) {
            throw new BadInput("check: cannot continue, " + Output.reason(Objects.requireNonNull(e.getCause())));
        }
    }

    /** Shows the progress as a share of the whole budget, whether that is steps or time. */
    private Progress progress() {
        // "done" and "total" cover only the current call of search.run(), not the whole budget, so they are ignored.
        return (activity, done, total) -> showProgress(activity);
    }

    private void showProgress(String activity) {
        long steps = search.coverage().steps();
        // The text is the sample's label in the HTML report.
        throughput.recordSample("all presets", steps);
        String text = steps == 0 ? activity : Phrases.count(steps, "random step");
        Duration time = context.budget().time();
        if (time == null) {
            context.progress().at(text, steps, budgetSteps + extraSteps);
        } else {
            context.progress().at(text, System.nanoTime() - startNanos, time.toNanos());
        }
    }

    /** The budget in words. */
    String describeBudget() {
        Duration time = context.budget().time();
        if (time == null) {
            return String.format(Locale.ROOT, "%,d steps", budgetSteps);
        }
        long millis = time.toMillis();
        return millis % 1000 == 0 ? millis / 1000 + " s" : millis + " ms";
    }

    /** The steps that have run, as a fraction of the default number of steps. The result is at most 1. */
    double fractionOfDefaultSteps() {
        return Math.min(1, (double) search.coverage().steps() / schedule.defaultSteps());
    }

    /** The steps past the budget. */
    long extraSteps() {
        return extraSteps;
    }

    Throughput throughput() {
        return throughput;
    }
}
