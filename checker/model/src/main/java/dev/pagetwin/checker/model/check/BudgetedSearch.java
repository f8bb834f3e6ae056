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
import dev.pagetwin.checker.model.report.CheckReport;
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
 *   <li>It searches until the budget is spent or a new failure appears. A <em>known</em> failure, such as a failure
 *       that the user's baseline file accepts, is only noted.
 *   <li>If there was no failure and the coverage still has a <em>gap</em> (an operation that never ran, or a condition
 *       that was never met), it goes on past the budget, in extensions of a fixed length.
 *   <li>If the failure is only a difference of states, it searches a little longer for a failure that breaks a named
 *       property or crashes, because that makes a clearer report.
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
    private final boolean testsGivenDesign;
    private final Predicate<RandomSearch.Found> isKnown;
    private final RunContext context;

    /** Samples the steps over time, for the HTML report. */
    private final Throughput throughput = new Throughput();

    private final long startNanos = System.nanoTime();

    /** The user's {@code --steps}, or else the default number. */
    private final long budgetSteps;

    /** The signatures of the known failures that the search has met. */
    private final Set<String> known = new TreeSet<>();

    /** The steps that the extensions have added to the budget. */
    private long extraSteps;

    /**
     * Prepares a search.
     *
     * @param search the search to run, which follows {@code schedule}
     * @param testsGivenDesign whether a given design is tested. Its choices can make some operations unreachable, so
     *     the coverage need not include those operations
     * @param isKnown selects the failures that the search continues past
     */
    BudgetedSearch(
            RunSchedule schedule,
            RandomSearch search,
            boolean testsGivenDesign,
            Predicate<RandomSearch.Found> isKnown,
            RunContext context) {
        this.schedule = schedule;
        this.search = search;
        this.testsGivenDesign = testsGivenDesign;
        this.isKnown = isKnown;
        this.context = context;
        this.budgetSteps = Objects.requireNonNullElse(context.budget().steps(), schedule.defaultSteps());
    }

    /** Returns the first new failure, or null. */
    RandomSearch.@Nullable Found run() {
        Duration time = context.budget().time();
        // The search passes each failure that it skips to this listener.
        search.onUnwanted(this::addKnown);
        Limit budget = time == null ? Limit.ofSteps(budgetSteps) : Limit.ofTime(time);
        RandomSearch.Found found = continueSearch(budget, this::isNew);
        while (found == null && needsExtension()) {
            found = extend();
        }
        if (found != null && !hasClearCause(found)) {
            // This search also skips new failures that have no clear cause. So stop recording skipped failures as
            // known.
            search.onUnwanted(failure -> {});
            RandomSearch.Found clearer =
                    continueSearch(Limit.ofSteps(STEPS_PER_EXTENSION), other -> hasClearCause(other) && isNew(other));
            if (clearer != null) {
                return clearer;
            }
        }

        return found;
    }

    /** Continues the search up to a limit. Returns the first failure that is wanted, or null. */
    private RandomSearch.@Nullable Found continueSearch(Limit limit, Predicate<RandomSearch.Found> wanted) {
        try {
            return search.run(context.seed(), limit.or(context.stop()), progress(), wanted);
        } catch (UncheckedIOException e) {
            throw new BadInput("check: cannot continue, " + Output.reason(Objects.requireNonNull(e.getCause())));
        }
    }

    /** Shows the progress as a share of the whole budget, whether that is steps or time. */
    private Progress progress() {
        return (activity, done, total) -> {
            long steps = search.coverage().steps();
            throughput.at("all presets", steps);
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
     * Whether to go on past the budget. A gap in the coverage should not depend on the seed or on the speed of the
     * machine, so the search tries to close it. A budget that the user has given with {@code --steps} is never
     * exceeded.
     */
    private boolean needsExtension() {
        return context.budget().steps() == null
                && extraSteps < MAX_EXTENSIONS * STEPS_PER_EXTENSION
                && !context.stop().requested()
                && hasCoverageGap();
    }

    /** Whether some operation has never run, or some condition has never been met. */
    private boolean hasCoverageGap() {
        List<String> neverReached = CheckReport.neverReached(search.rows(), search.coverage(), testsGivenDesign);
        return !neverReached.isEmpty()
                || !search.coverage().conditionsNeverMet().isEmpty();
    }

    /**
     * Runs one extension. If an operation never ran, the extension uses only the small presets (named machine
     * configurations) that have it. For any other gap, the search goes on as before.
     */
    private RandomSearch.@Nullable Found extend() {
        extraSteps += STEPS_PER_EXTENSION;
        List<String> missing = CheckReport.neverReached(search.rows(), search.coverage(), testsGivenDesign);
        List<Preset> presets = schedule.presets().stream()
                .filter(preset ->
                        preset.isTiny() && !Collections.disjoint(CheckReport.operationsOf(preset.name()), missing))
                .toList();
        if (presets.isEmpty()) {
            return continueSearch(Limit.ofSteps(STEPS_PER_EXTENSION), this::isNew);
        }
        RandomSearch directed = new RandomSearch(schedule.onlyFromBootIn(presets), BatchWorkers.threads(1));
        directed.onUnwanted(this::addKnown);
        // Adding the extra steps gives each extension a seed of its own.
        RandomSearch.Found found = directed.run(
                context.seed() + extraSteps,
                Limit.ofSteps(STEPS_PER_EXTENSION).or(context.stop()),
                progress(),
                this::isNew);
        // Merge the extension's coverage into the main search.
        search.add(directed);
        return found;
    }

    /** A broken property or an exception says more than a mere difference of the states. */
    private static boolean hasClearCause(RandomSearch.Found found) {
        return !found.divergence().broken().isEmpty() || found.divergence().failure() == FailureClass.CRASH;
    }

    /** Whether a failure is to be reported. This method is thread-safe. */
    boolean isNew(RandomSearch.Found found) {
        return !isKnown.test(found);
    }

    /** Remembers a known failure for the report. */
    void addKnown(RandomSearch.Found found) {
        known.add(Failures.signature(found.divergence()));
    }

    /** The budget in words. */
    String limit() {
        Duration time = context.budget().time();
        if (time == null) {
            return String.format(Locale.ROOT, "%,d steps", budgetSteps);
        }
        long millis = time.toMillis();
        return millis % 1000 == 0 ? millis / 1000 + " s" : millis + " ms";
    }

    /** The part of the default budget that has run, at most 1. */
    double shareOfDefault() {
        return Math.min(1, (double) search.coverage().steps() / schedule.defaultSteps());
    }

    /** The steps past the budget. */
    long extraSteps() {
        return extraSteps;
    }

    /** The signatures of the known failures that the search has met. */
    Set<String> knownFailures() {
        return known;
    }

    Throughput throughput() {
        return throughput;
    }
}
