package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.PresetSelection;
import dev.pagetwin.checker.model.guard.Watchdog;
import dev.pagetwin.checker.model.random.BatchWorkers;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.random.SeededBugRun;
import dev.pagetwin.checker.model.random.cluster.ClusterWorkers;
import dev.pagetwin.checker.model.report.CoreReport;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.UnshrunkFailure;
import dev.pagetwin.spec.preset.Preset;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs the command {@code check}, which compares a design with the specification on random steps. If the user gives no
 * design, the command is pagetwin's <i>self-test</i>: it tests the <i>reference implementation</i>, pagetwin's own
 * correct design. The self-test also checks that pagetwin still catches the <i>seeded bugs</i>, which we have planted
 * in variants of the reference implementation. The stages are:
 *
 * <ol>
 *   <li>Replay the counterexample files.
 *   <li>Run random tests for the budget of steps or time ({@link BudgetedSearch}), and shrink the first new failure to
 *       a short counterexample ({@link ShrunkFailure}).
 *   <li>Run the implementation's own test suite ({@link SuiteCheck}).
 *   <li>Search the small abstract models exhaustively ({@link CoreCheck}).
 *   <li>Report what was found, and what was and was not tested ({@link RandomCheckReporter}).
 * </ol>
 *
 * <p>Stages 3 and 4 run only in the self-test. They are skipped if the user has selected presets (named machine
 * configurations), or if the random tests have found a new failure.
 */
public final class RandomCheck {
    // Where the stages begin on the progress bar.
    private static final int PERCENT_AFTER_FILES = 5;
    private static final int PERCENT_BEFORE_SUITE = 55;
    private static final int PERCENT_BEFORE_CORE = 95;

    /** The design that the user has chosen, which may be a built-in one. Null for the self-test. */
    private final @Nullable Design chosenDesign;

    /** The design under test: {@link #chosenDesign}, or else the reference implementation. */
    private final Design design;

    /** What is compared after each step. */
    private final Compare compare;

    private final Settings settings;
    private final RunContext context;

    private final long startNanos = System.nanoTime();

    /** Selects the known failures, which are reported but do not stop the search. */
    private final Predicate<RandomSearch.FailingRun> isKnown;

    /** See {@link #reviewNotes()}. */
    private List<String> reviewNotes = List.of();

    /** Gives the number of lines that the caller prints besides the summary. See {@link #leaveRoomFor}. */
    private IntSupplier linesOfCaller = () -> 0;

    /**
     * The options of {@code check} that apply only to a design that runs in this JVM, and not to a real kernel.
     *
     * @param presets the names of the presets to test; if empty, the default presets of random tests
     * @param counterexamples the directory of the user's files to replay, or null
     * @param remote the cluster to search on, or null
     */
    public record Settings(
            List<String> presets,
            @Nullable Path counterexamples,
            boolean verbose,
            @Nullable ClusterAndDesignName remote) {
        public static final Settings DEFAULT =
                new Settings(List.of(), /* counterexamples= */ null, /* verbose= */ false, /* remote= */ null);
    }

    /** Creates a check that takes the known failures from the user's baseline file, which lists accepted failures. */
    RandomCheck(@Nullable Design chosenDesign, Compare compare, Settings settings, RunContext context) {
        this(
                chosenDesign,
                compare,
                settings,
                context,
                found -> context.baseline().accepts(FailureResults.signature(found.divergence())));
    }

    /** @param isKnown selects the failures that the search continues past */
    public RandomCheck(
            @Nullable Design chosenDesign,
            Compare compare,
            Settings settings,
            RunContext context,
            Predicate<RandomSearch.FailingRun> isKnown) {
        this.isKnown = isKnown;
        this.chosenDesign = chosenDesign;
        this.compare = compare;
        this.design = chosenDesign == null ? Designs.reference() : chosenDesign;
        this.settings = settings;
        this.context = context;
    }

    /**
     * Reserves lines of the output for the caller. The output of a PASS has a limit on its lines, so the summary gets
     * shorter.
     *
     * @param lines gives the number of lines to reserve. It is called when the check ends
     */
    public void leaveRoomFor(IntSupplier lines) {
        linesOfCaller = lines;
    }

    /**
     * Runs all stages, under a {@link Watchdog} for endless loops.
     *
     * @throws UnshrunkFailure if the design under test fails in a way that cannot be shrunk
     */
    public RunResult run() {
        try {
            return Watchdog.watch(this::runStages);
        } catch (UnshrunkFailure failure) {
            boolean hangsOnOneOfSeveralThreads = failure.isEndless() && threads() != 1 && settings.remote() == null;
            if (!hangsOnOneOfSeveralThreads) {
                throw failure;
            }
            // Which of several threads gets stuck first is a matter of chance. Run again on a single thread, so that
            // the report is the same each time.
            RandomCheck retry = new RandomCheck(chosenDesign, compare, settings, context.withThreads(1), isKnown);
            retry.leaveRoomFor(linesOfCaller);
            RunResult result = retry.run();
            reviewNotes = retry.reviewNotes();
            return result;
        }
    }

    private RunResult runStages() {
        List<Preset> selectedPresets = PresetSelection.expandNames("--preset", settings.presets());
        // The schedule lists the runs of the random search. It begins by replaying the seeded bugs that apply.
        RunSchedule schedule = new RunSchedule(design, compare, selectedPresets, SeededBugRun.committed());
        RandomCheckReporter.Findings findings = runTests(schedule);
        reviewNotes = findings.search().coverage().reviewNotes();

        // Stage 5: the report.
        RandomCheckReporter reporter = new RandomCheckReporter(
                design, /* checksChosenDesign= */ chosenDesign != null, settings, selectedPresets, context, startNanos);
        return reporter.result(findings, linesOfCaller);
    }

    private RandomCheckReporter.Findings runTests(RunSchedule schedule) {
        boolean isFullSelfTest = chosenDesign == null && settings.presets().isEmpty();
        KnownFailureLog knownFailures = new KnownFailureLog(isKnown);

        // Stage 1: the files.
        CexFileReplayer replayer = replayFiles();

        // Stage 2: the random search.
        RandomSearch search = new RandomSearch(schedule, workers());
        RunContext searchContext = stageContext(PERCENT_AFTER_FILES, isFullSelfTest ? PERCENT_BEFORE_SUITE : 100);
        BudgetedSearch budgeted = new BudgetedSearch(
                schedule, search, /* checksChosenDesign= */ chosenDesign != null, knownFailures, searchContext);
        RandomSearch.FailingRun found = budgeted.run();
        ShrunkFailure failure =
                found == null ? null : ShrunkFailure.ofRandomSearch(schedule, found, knownFailures::isNew, context);

        // Stage 3: the test suite. After a short random search, it runs a correspondingly small share of its tests.
        String suiteSummary = null;
        if (isFullSelfTest && failure == null) {
            RunContext suiteContext = stageContext(PERCENT_BEFORE_SUITE, PERCENT_BEFORE_CORE);
            SuiteCheck.Result suite =
                    new SuiteCheck(budgeted.fractionOfDefaultSteps(), knownFailures, threads(), suiteContext).run();
            suiteSummary = suite.summary();
            failure = ShrunkFailure.ofSuite(suite, compare, context);
        }

        // Stage 4: the small abstract models.
        CoreReport core = isFullSelfTest && failure == null ? checkCore(budgeted) : CoreReport.NONE;

        return new RandomCheckReporter.Findings(
                replayer, schedule, search, budgeted, knownFailures.signatures(), suiteSummary, core, failure);
    }

    /**
     * Runs stage 4: the exhaustive search of the <i>cores</i>, which are small abstract models of subsystems. The stage
     * is skipped if the user has interrupted the check, or has asked for a short check.
     */
    private CoreReport checkCore(BudgetedSearch search) {
        if (context.stop().shouldStop()) {
            return CoreReport.NONE;
        }
        boolean isBelowDefaultBudget = search.fractionOfDefaultSteps() < 1;
        if (isBelowDefaultBudget) {
            return new CoreReport("not searched, since the budget is below the default", List.of());
        }
        return CoreCheck.run(threads(), stageContext(PERCENT_BEFORE_CORE, 100));
    }

    /** The context for a stage that moves the progress bar from one percentage to another. */
    private RunContext stageContext(int from, int to) {
        return context.withProgress(context.progress().between(from, to));
    }

    /**
     * Replays the counterexample files in the user's directory. Without a directory, the self-test replays pagetwin's
     * own files. In the self-test, a file that names a seeded bug must reproduce it. Any other file must pass.
     */
    private CexFileReplayer replayFiles() {
        Path directory = settings.counterexamples();
        if (directory == null && chosenDesign == null) {
            directory = Counterexamples.directory();
        }
        return CexFileReplayer.replayAll(
                directory == null ? List.of() : CexFiles.listTestsBelow(directory, CexFiles.REPLAYED),
                chosenDesign,
                compare,
                stageContext(0, PERCENT_AFTER_FILES));
    }

    /** The workers that run the random tests: the cluster's workers if there is a cluster, and else local threads. */
    private BatchWorkers workers() {
        ClusterAndDesignName remote = settings.remote();
        if (remote != null) {
            return new ClusterWorkers(remote.cluster(), remote.design(), design, List.copyOf(settings.presets()));
        }
        return BatchWorkers.threads(threads());
    }

    private int threads() {
        return Objects.requireNonNullElse(
                context.threads(), Runtime.getRuntime().availableProcessors());
    }

    /**
     * Notes on the advisory hardware rules that the design has broken. Breaking such a rule is no failure, but needs
     * review. The list is empty until {@link #run} ends.
     */
    public List<String> reviewNotes() {
        return reviewNotes;
    }
}
