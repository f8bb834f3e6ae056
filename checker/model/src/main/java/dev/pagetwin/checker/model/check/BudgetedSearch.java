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
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs the random search of a {@link RandomCheck} for its budget of steps or time.
 *
 * <ol>
 *   <li>It searches until the budget is spent or a new failure appears. A <em>known</em> failure, such as one that the
 *       user has listed as accepted in a baseline file, is only noted.
 *   <li>If there was no failure but the coverage has a <em>gap</em>, it goes on past the budget, in <em>extensions</em>
 *       of a fixed length. A gap is an operation that never ran, or a required situation that never arose.
 *   <li>If the failure is a mere difference between the states of the two models, it searches a little longer for a
 *       failure with a <em>clear cause</em>. That is a crash, or a violated property such as {@code NoLostTags}, and
 *       makes a better report.
 * </ol>
 */
final class BudgetedSearch {
    /** The steps of each extension of a search: to complete the coverage, or to find a clearer failure. */
    private static final long STEPS_PER_EXTENSION = 5_000;

    /** The most extensions that may be spent on gaps in the coverage. */
    private static final int MAX_EXTENSIONS = 60;

    /** Says which kind of random run comes when. */
    private final RunSchedule schedule;

    private final RandomSearch search;
    /** True if the user's design (a tag-saving scheme) is tested, and false for pagetwin's own implementation. */
    private final boolean testsGivenDesign;

    private final Predicate<RandomSearch.FailingRun> isKnown;
    /** The budget, the seed, the signal to stop and the progress display. */
    private final RunContext context;

    /** Samples the steps over time, for the HTML report. */
    private final Throughput throughput = new Throughput();

    private final long startNanos = System.nanoTime();

    /** The user's {@code --steps}, or else the default number. */
    private final long budgetSteps;

    /** The known failures that the search has met, each as its signature: the text that a baseline file has for it. */
    private final Set<String> knownSignatures = new TreeSet<>();

    /** The steps that the extensions have added to the budget. */
    private long extraSteps;

    /**
     * Prepares a search.
     *
     * @param search the search to run, which follows {@code schedule}
     * @param testsGivenDesign whether the user's design is tested. A design can make some operations impossible, so
     *     those do not count as gaps in the coverage
     * @param isKnown selects the failures that the search continues past
     */
    BudgetedSearch(
            RunSchedule schedule,
            RandomSearch search,
            boolean testsGivenDesign,
            Predicate<RandomSearch.FailingRun> isKnown,
            RunContext context) {
        this.schedule = schedule;
        this.search = search;
        this.testsGivenDesign = testsGivenDesign;
        this.isKnown = isKnown;
        this.context = context;
        this.budgetSteps = Objects.requireNonNullElse(context.budget().steps(), schedule.defaultSteps());
    }

    /** Returns the first new failure, or null. */
    RandomSearch.@Nullable FailingRun run() {
        Duration time = context.budget().time();
        // The search stops at a "wanted" failure. It skips any other failure, and passes that to this listener. For now
        // every new failure is wanted, so the listener gets exactly the known failures.
        search.setUnwantedFailureListener(this::addKnown);
        Limit budget = time == null ? Limit.ofSteps(budgetSteps) : Limit.ofTime(time);
        RandomSearch.FailingRun found = continueSearch(budget, this::isNew);
        while (found == null && needsExtension()) {
            found = runExtension();
        }
        if (found != null && !hasClearCause(found)) {
            // From here on the search also skips new failures, if they have no clear cause. They must not be recorded
            // as known, so remove the listener.
            search.setUnwantedFailureListener(failure -> {});
            RandomSearch.FailingRun clearer =
                    continueSearch(Limit.ofSteps(STEPS_PER_EXTENSION), other -> hasClearCause(other) && isNew(other));
            if (clearer != null) {
                return clearer;
            }
        }

        return found;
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
        return (activity, done, total) -> {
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
        };
    }

    /**
     * Whether to go on past the budget to close a gap in the coverage. Without extensions, an unlucky seed or a slow
     * host could cause a gap in the report. A budget that the user has given with {@code --steps} is never exceeded.
     */
    private boolean needsExtension() {
        boolean userHasSetSteps = context.budget().steps() != null;
        return !userHasSetSteps
                && extraSteps < MAX_EXTENSIONS * STEPS_PER_EXTENSION
                && !context.stop().shouldStop()
                && hasCoverageGap();
    }

    /** Whether something required is missing, or a condition that the design expects to hold sometimes never held. */
    private boolean hasCoverageGap() {
        return !requiredButMissing().isEmpty()
                || !search.coverage().conditionsNeverMet().isEmpty();
    }

    /** The names of the required operations that never ran, and of the required properties that never applied. */
    private List<String> requiredButMissing() {
        return new UnreachedCoverage(search.rows(), search.coverage(), testsGivenDesign).requiredButMissing();
    }

    /**
     * Runs one extension, aimed at the operations that never ran. A <em>preset</em> is a named machine size with a set
     * of enabled operations. The extension is a separate search of the tiny presets that enable a missing operation. If
     * there is no such preset, the main search just goes on.
     */
    private RandomSearch.@Nullable FailingRun runExtension() {
        extraSteps += STEPS_PER_EXTENSION;
        List<String> missingOperations = requiredButMissing();
        List<Preset> presets = schedule.presets().stream()
                .filter(preset -> preset.isTiny() && enablesAny(preset, missingOperations))
                .toList();
        if (presets.isEmpty()) {
            return continueSearch(Limit.ofSteps(STEPS_PER_EXTENSION), this::isNew);
        }
        // Each run of this search starts from a freshly booted machine of one of those presets.
        RandomSearch targetedSearch = new RandomSearch(schedule.withoutReplaysIn(presets), BatchWorkers.threads(1));
        targetedSearch.setUnwantedFailureListener(this::addKnown);
        // Adding the extra steps gives each extension a seed of its own.
        RandomSearch.FailingRun found = targetedSearch.run(
                context.seed() + extraSteps,
                Limit.ofSteps(STEPS_PER_EXTENSION).withStopSignal(context.stop()),
                progress(),
                this::isNew);
        // Merge the extension's coverage into the main search.
        search.addTotalsOf(targetedSearch);
        return found;
    }

    private static boolean enablesAny(Preset preset, List<String> operations) {
        return !Collections.disjoint(UnreachedCoverage.operationsOf(preset.name()), operations);
    }

    /** Whether a failure violates a named property, or is a crash of the design. */
    private static boolean hasClearCause(RandomSearch.FailingRun found) {
        return !found.divergence().broken().isEmpty() || found.divergence().failure() == FailureClass.CRASH;
    }

    /** Whether a failure is to be reported. This method is thread-safe. */
    boolean isNew(RandomSearch.FailingRun found) {
        return !isKnown.test(found);
    }

    /** Remembers a known failure for the report. */
    void addKnown(RandomSearch.FailingRun found) {
        knownSignatures.add(FailureResults.signature(found.divergence()));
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

    /** The signatures of the known failures that the search has met. */
    Set<String> knownFailures() {
        return knownSignatures;
    }

    Throughput throughput() {
        return throughput;
    }
}
