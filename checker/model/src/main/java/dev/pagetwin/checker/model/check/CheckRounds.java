package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.Inputs;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.code.DesignScope;
import dev.pagetwin.checker.model.code.LeftoverSighting;
import dev.pagetwin.checker.model.coverage.ThresholdReach;
import dev.pagetwin.checker.model.design.PresetSelection;
import dev.pagetwin.checker.model.random.BatchWorkers;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.RandomSearch.FailingRun;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.report.CoreReport;
import dev.pagetwin.checker.model.report.OptimisedCodeReport;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.preset.Preset;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Gives each kind of test of a {@code check} its turns, up to the first new failure. Most mistakes show in the first
 * few runs of some kind, so each gets a short turn before any gets a long one:
 *
 * <ol>
 *   <li>The user's regression files.
 *   <li>The random search, whose {@link RunSchedule} mixes its own kinds. In the full self-test it alternates with the
 *       suite and the manager in rounds of doubling length, and the cores are searched half-way.
 *   <li>In the self-test, the counterexamples of the seeded bugs, which test pagetwin rather than the user's edit.
 * </ol>
 *
 * <p>A round ends at a run's number, so which failure comes first depends on neither threads nor load.
 */
final class CheckRounds {
    /** The last round has the other half of the suite, and the rest of the budget. */
    private static final int EARLY_ROUNDS = 7;

    private static final int ROUND_BEFORE_CORES = 5;

    // The shares of a full self-test's time, in percent, for the progress bar.
    private static final int SEARCH = 50;
    private static final int SUITE = 38;
    private static final int CORES = 6;
    private static final int SEEDED_BUGS = 6;

    private final RunSchedule schedule;
    private final @Nullable Design chosenDesign;
    private final RandomCheck.Settings settings;
    private final KnownFailureLog knownFailures;
    private final int threads;
    private final RunContext context;
    private final boolean isFullSelfTest;
    private final Bar bar;
    private final RandomSearch search;
    private final BudgetedSearch budgeted;
    private final SuiteCheck suite;
    private final ThresholdReach reach = new ThresholdReach();
    private final ManagerCheck manager;
    private CoreReport cores = CoreReport.NONE;
    private double shareOfSuiteDone;

    /** Adds up the progress of kinds of test that take turns. */
    private static final class Bar {
        private static final int SCALE = 100;

        private final Progress shown;
        private double sum;

        Bar(Progress shown) {
            this.shown = shown;
        }

        /** The progress of work that takes this many percent of the time. */
        Progress part(double percent) {
            double[] reached = {0};
            return (activity, steps, max) -> {
                double now = Math.max(reached[0], max <= 0 ? 0 : percent * Math.min(1, (double) steps / max));
                sum += now - reached[0];
                reached[0] = now;
                shown.at(activity, Math.min(SCALE, (long) sum), SCALE);
            };
        }
    }

    CheckRounds(
            RunSchedule schedule,
            @Nullable Design chosenDesign,
            RandomCheck.Settings settings,
            KnownFailureLog knownFailures,
            BatchWorkers workers,
            int threads,
            RunContext context) {
        this.schedule = schedule;
        this.chosenDesign = chosenDesign;
        this.settings = settings;
        this.knownFailures = knownFailures;
        this.threads = threads;
        this.context = context;
        isFullSelfTest = chosenDesign == null && settings.presets().isEmpty();
        bar = new Bar(context.progress());
        search = new RandomSearch(schedule, workers);
        int percentOfSearch = chosenDesign == null ? 100 - SEEDED_BUGS : 100;
        budgeted = new BudgetedSearch(
                schedule,
                search,
                /* checksChosenDesign= */ chosenDesign != null,
                knownFailures,
                context.withProgress(bar.part(isFullSelfTest ? SEARCH : percentOfSearch)));
        suite = new SuiteCheck(knownFailures, reach, threads, context);
        manager = new ManagerCheck(reach, context);
    }

    RandomCheckReporter.Findings run() {
        CexFileReplayer replayer = new CexFileReplayer(chosenDesign, schedule.compare(), context);
        Path directory = settings.counterexamples();
        List<Path> named = directory == null ? List.of() : CexFiles.listTestsBelow(directory, CexFiles.REPLAYED);
        replayer.replayNamed(named, directory == null ? List.of() : List.of(directory), bar.part(0));

        List<Path> committed = committedFilesBesides(named);
        Set<Path> ofSeededBugs = SeededBugs.ALL.stream().map(SeededBug::file).collect(Collectors.toSet());
        List<Path> seededFiles =
                committed.stream().filter(ofSeededBugs::contains).toList();
        List<Path> regressions =
                committed.stream().filter(file -> !ofSeededBugs.contains(file)).toList();
        replayer.replay(regressions, /* isAlone= */ false, bar.part(0));
        if (seededFiles.isEmpty()) {
            replayer.reportUnrunFiles();
        }

        boolean hasFailedFile = replayer.tests().stream().anyMatch(test -> isRegression(test, replayer));
        ShrunkFailure failure;
        if (hasFailedFile) {
            // A file's steps are not shrunk for this bug, so one short turn may give a clearer counterexample.
            failure = shrink(budgeted.runFirst(RunSchedule.FIRST_SHORT_RUNS));
        } else {
            failure = isFullSelfTest ? runRounds() : shrink(runToEndOrLeftover());
        }

        if (!seededFiles.isEmpty()) {
            boolean hasEndedEarly = hasFailedFile || failure != null || hasFailedElsewhere();
            int count = hasEndedEarly ? 0 : (int) Math.ceil(budgeted.shareOfDefaultBudget() * seededFiles.size());
            List<Path> ordered = count < seededFiles.size() ? SuiteCheck.spreadEvenly(seededFiles) : seededFiles;
            replayer.replay(ordered.subList(0, count), /* isAlone= */ false, bar.part(SEEDED_BUGS));
            replayer.leaveOut(ordered.subList(count, ordered.size()));
            replayer.reportUnrunFiles();
        }
        boolean hasRunAll = isFullSelfTest && budgeted.shareOfDefaultBudget() == 1;
        OptimisedCodeReport optimised = new OptimisedCodeReport(
                manager.chains(),
                manager.failures(),
                manager.hasFailed(),
                reach.counts(),
                hasRunAll ? reach.neverReached() : List.of());
        return new RandomCheckReporter.Findings(
                replayer,
                schedule,
                search,
                budgeted,
                knownFailures.signatures(),
                suite.summary(),
                cores,
                optimised,
                failure);
    }

    private boolean hasFailedElsewhere() {
        return cores.firstNotPassed() != null || manager.hasFailed();
    }

    /** A seeded bug that no longer shows does not count: the search may find the cause. */
    private boolean isRegression(TestResult test, CexFileReplayer replayer) {
        return test.isNewFailure()
                && !context.baseline().accepts(test.signature())
                && !replayer.notReproduced().contains(test);
    }

    /** A chosen design gets the committed files from the {@link RunSchedule} instead. */
    private List<Path> committedFilesBesides(List<Path> named) {
        if (chosenDesign != null) {
            return List.of();
        }
        return CexFiles.listTestsBelow(Counterexamples.directory(), CexFiles.REPLAYED).stream()
                .filter(file -> named.stream().noneMatch(other -> Inputs.isSameFile(file, other)))
                .toList();
    }

    /** A leak that cannot be judged rules out a PASS, so the search ends with the round that has seen it. */
    private @Nullable FailingRun runToEndOrLeftover() {
        if (chosenDesign == null) {
            return budgeted.runToEnd();
        }
        DesignScope scope = chosenDesign.scope();
        FailingRun found;
        long runs = RunSchedule.RUNS_BEFORE_EXHAUSTIVE;
        do {
            found = budgeted.runFirst(runs);
            runs *= 2;
        } while (found == null
                && !scope.hasLeftovers()
                && !budgeted.isSpent()
                && !context.stop().shouldStop());
        if (found == null && !scope.hasLeftovers()) {
            found = budgeted.runToEnd();
        }
        long steps = Math.max(1, search.coverage().steps());
        scope.noteRuns(new LeftoverSighting.InSearch(presets(), context.seed(), steps));
        return found;
    }

    private List<Preset> presets() {
        return PresetSelection.expandNames("--preset", settings.presets());
    }

    private @Nullable ShrunkFailure runRounds() {
        for (int round = 0; round < EARLY_ROUNDS && !budgeted.isSpent(); round++) {
            ShrunkFailure failure = shrink(budgeted.runFirst((long) RunSchedule.FIRST_SHORT_RUNS << round));
            if (failure == null && !budgeted.isSpent()) {
                failure = runSuiteUpTo(Math.scalb(1.0, round - EARLY_ROUNDS), /* isLastTurn= */ false);
            }
            if (failure == null
                    && !manager.hasFailed()
                    && round == ROUND_BEFORE_CORES
                    && budgeted.hasDefaultStepsOrMore()) {
                searchCores();
            }
            if (failure != null || hasFailedElsewhere()) {
                return failure;
            }
        }
        ShrunkFailure failure = shrink(budgeted.runToEnd());
        if (failure == null) {
            failure = runSuiteUpTo(budgeted.shareOfDefaultBudget(), /* isLastTurn= */ true);
        }
        if (failure == null && !manager.hasFailed() && cores.searches().isEmpty()) {
            if (budgeted.shareOfDefaultBudget() == 1) {
                searchCores();
            } else {
                cores = new CoreReport("not searched, since the budget is below the default", List.of());
            }
        }
        return failure;
    }

    private @Nullable ShrunkFailure runSuiteUpTo(double share, boolean isLastTurn) {
        double shareOfTurn = Math.max(0, (isLastTurn ? 1 : share) - shareOfSuiteDone);
        shareOfSuiteDone += shareOfTurn;
        Progress progress = bar.part(SUITE * shareOfTurn);
        SuiteCheck.Failure failure = suite.runUpTo(share, isLastTurn, progress);
        if (failure != null) {
            return ShrunkFailure.ofSuite(failure, schedule.compare(), context);
        }
        manager.runUpTo(SuiteCheck.earlyShare(share, isLastTurn), progress);
        progress.at("testing the implementation", 1, 1);
        return null;
    }

    private void searchCores() {
        if (!context.stop().shouldStop()) {
            cores = CoreCheck.run(threads, context.withProgress(bar.part(CORES)));
        }
    }

    private @Nullable ShrunkFailure shrink(@Nullable FailingRun found) {
        return found == null ? null : ShrunkFailure.ofRandomSearch(schedule, found, knownFailures::isNew, context);
    }
}
