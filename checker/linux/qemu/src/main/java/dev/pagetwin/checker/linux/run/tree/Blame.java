package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.FindingCoverage;
import dev.pagetwin.checker.linux.report.LikeliestLine;
import dev.pagetwin.checker.linux.report.PatchReport;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.run.KernelRun;
import dev.pagetwin.checker.linux.run.PageStateExplainer;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.series.coverage.CoverageReport;
import dev.pagetwin.checker.linux.series.patch.Bisection;
import dev.pagetwin.checker.linux.series.patch.Bisection.Hint;
import dev.pagetwin.checker.linux.series.patch.Culprit;
import dev.pagetwin.checker.linux.triage.repro.Reproducers;
import dev.pagetwin.checker.linux.triage.timeline.StateTable;
import dev.pagetwin.checker.linux.verdict.FailureEvidence.FailureWithoutBase;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Adds to new failures what the author of a patch series needs to know: the changed line to look at, the first
 * failing patch, and a report with a C reproducer that can be mailed. One instance handles one {@link Session}, which
 * is one round of testing the patched kernel against the base (the kernel without the series).
 *
 * <p>The work has two parts:
 *
 * <ol>
 *   <li>This class does everything that needs the session's VMs, while they are still booted. It finds the changed code
 *       that the failing program runs, reads the state of the program's pages, and tests the reproducer.
 *   <li>Finding the patch needs further kernel builds, so this class only registers the failure with
 *       {@link Attribution}. After the verdict, that class bisects, and lets {@link PatchReport} write the report.
 * </ol>
 */
final class Blame {
    /** Some reports group source locations by the kind of failure. This is the kind in {@link #withChangedLine}. */
    private static final String GENERIC_FAILURE_KIND = "Divergence";

    private final KernelPair pair;
    private final Session session;
    private final PatchReport patchReport;

    /** The changed lines, and which of them the whole session has run. */
    private final CoverageReport coverage;

    /**
     * The titles of the failures that are to be bisected. A replay of many files may show the same failure many times.
     */
    private final Set<String> bisectedTitles = new HashSet<>();

    /** {@code executed} holds the instructions that the patched kernel has run in the session. */
    Blame(KernelPair pair, BitSet executed) {
        this.pair = pair;
        this.session = pair.session();
        this.patchReport = new PatchReport(session.series(), session.context());
        this.coverage = pair.coverage().measureLinesOnly(executed);
    }

    /**
     * Returns all results of the session, with the failures explained. The list starts with a result for each kernel
     * feature, such as zswap, that only one of the two kernels supports, unless the series has rightly added it.
     *
     * @param run null if the patched kernel has not booted
     */
    List<TestResult> explain(@Nullable KernelRun run) {
        List<TestResult> results = new ArrayList<>();
        if (run != null) {
            results.addAll(explainFeatureDifferences(run.features()));
        }
        for (TestResult test : session.summary().tests()) {
            results.add(explainResult(session.kernels().withSourceLines(test), run));
        }
        return results;
    }

    /** Returns a result for each feature that only one kernel has. A rightly added feature gets just a note. */
    private List<TestResult> explainFeatureDifferences(Capabilities patched) {
        List<TestResult> results = new ArrayList<>();
        for (TestResult difference : new FeatureComparison(pair).differences(patched)) {
            boolean isAddedBySeries = difference.verdict() == Verdict.PASS;
            if (isAddedBySeries) {
                session.summary().note(Topic.NEW, difference.name() + " " + difference.message());
            } else if (session.context().failsRun(difference) || difference.isInconclusive()) {
                TestResult located = withChangedLine(difference);
                Symptom symptom = Symptom.ofFeature(difference, pair.baseFeatures(patched));
                bisectLater(located, symptom, Hint.NONE, patchReport::explainBoot);
                results.add(located);
            } else {
                // The user's --baseline file accepts this difference.
                results.add(difference);
            }
        }
        return results;
    }

    /** Explains one result of the session if it fails the run, and otherwise returns it unchanged. */
    private TestResult explainResult(TestResult test, @Nullable KernelRun run) {
        if (!session.context().failsRun(test)) {
            return test;
        }
        BaseKernel base = pair.base();
        if (base == null) {
            return VerdictTable.judge(new FailureWithoutBase(test));
        }
        if (run == null) {
            // The patched kernel has not booted. So look for the first patch with which the boot fails.
            TestResult located = withChangedLine(test);
            bisectLater(located, Symptom.ofBoot(base.bootErrors()), Hint.NONE, patchReport::explainBoot);
            return located;
        }
        Finding finding = run.regressions().get(test.name());
        if (finding == null) {
            // Bisection needs a program whose failure the series is shown to cause, and this result has none.
            return withChangedLine(test);
        }
        boolean isFirstOfItsTitle = bisectedTitles.add(finding.failure().title());
        // Bisect only the first failure with each title, to save time. But always bisect a failure that has its own
        // counterexample file, since each such file gets a report that names the patch.
        boolean needsBisection = isFirstOfItsTitle || test.counterexample() != null;
        return needsBisection ? explainProgram(test, finding, run, base) : withChangedLine(test);
    }

    /**
     * Collects the evidence on a failing test program, and registers it for bisection. All evidence is collected now,
     * because the VMs may be shut down by the time that bisection has found the patch.
     */
    private TestResult explainProgram(TestResult test, Finding finding, KernelRun run, BaseKernel base) {
        KernelCex cex = run.failureReporter().cex(withSourceLines(finding), fileToReplay(test));
        FailingProgramRuns reruns = new FailingProgramRuns(pair, base);
        PatchReport.CodeThatRan changedCode = changedCodeRunBy(finding, reruns);

        PageStateExplainer explainer = new PageStateExplainer(run);
        TestResult explained = explainer.withHtmlReport(test, finding, cex);
        StateTable pageStates = explainer.cachedTable(finding);

        Reproducers.Reproducer reproducer = test.counterexample() == null ? null : reruns.makeReproducer(cex, run);
        bisectLater(
                explained,
                Symptom.ofFailure(finding),
                suspectedPatches(finding, changedCode),
                (result, culprit) -> patchReport.explain(result, cex, pageStates, reproducer, changedCode, culprit));
        return explained;
    }

    /** The file that a failure's replay command names. If no file was written, the name of the test stands in. */
    private static Path fileToReplay(TestResult test) {
        Path counterexample = test.counterexample();
        return counterexample == null ? Path.of(test.name()) : counterexample;
    }

    /**
     * Runs a failure's programs again, to see which changed lines they run. The last program is the one that fails. Any
     * earlier programs ran before it in the same boot.
     */
    private static PatchReport.CodeThatRan changedCodeRunBy(Finding finding, FailingProgramRuns reruns) {
        FindingCoverage instructions = new FindingCoverage(finding);
        CoverageReport ofLastProgram = reruns.changedLinesOf(instructions::ofLastProgram);
        CoverageReport ofEarlierPrograms = reruns.changedLinesOf(instructions::ofEarlierPrograms);
        CoverageReport ofBlamedProgram =
                blamesEarlierProgram(finding, ofLastProgram) ? ofEarlierPrograms : ofLastProgram;
        return new PatchReport.CodeThatRan(ofEarlierPrograms, ofLastProgram, ofBlamedProgram);
    }

    /** A hint for the bisection: the patches whose code the blamed program runs. */
    private Hint suspectedPatches(Finding finding, PatchReport.CodeThatRan changedCode) {
        CoverageReport ofBlamedProgram = changedCode.suspect();
        return new Hint(
                ofBlamedProgram.patchesThatRan(session.series()),
                blamesEarlierProgram(finding, changedCode.last()) ? "in an earlier program" : "in this program");
    }

    /**
     * Some failures show only after earlier programs have run in the same boot. If the last program, which fails, runs
     * no changed code, then the earlier programs are blamed.
     */
    private static boolean blamesEarlierProgram(Finding finding, CoverageReport ofLastProgram) {
        return !finding.earlier().isEmpty()
                && ofLastProgram.whereChangedCodeRan().isEmpty();
    }

    /** Adds source files and lines to the kernel stacks of a failure. */
    private Finding withSourceLines(Finding finding) {
        Failure failure = finding.failure();
        String detail = session.kernels().sourceLookup().withSourceLines(failure.detail());
        String raceStacks = session.kernels().sourceLookup().withSourceLines(String.join("\n", failure.raceStacks()));
        Failure symbolized =
                failure.withDetail(detail).withRaceStacks(raceStacks.lines().toList());
        return new Finding(finding.earlier(), finding.program(), symbolized);
    }

    /**
     * Registers a test result for bisection.
     *
     * @param symptom tests whether a kernel has the failure
     * @param addCulprit is called after the verdict, with the result and the patch that the bisection has found
     */
    private void bisectLater(
            TestResult test, Symptom symptom, Hint hint, BiFunction<TestResult, Culprit, TestResult> addCulprit) {
        Bisection bisection = new Bisection(session.series().patches(), hint);
        Attribution.CulpritQuery query = new Attribution.CulpritQuery(session, symptom, bisection, addCulprit);
        session.attribution().register(test.name(), test.message(), query);
    }

    /**
     * Points a new failure at the changed line that most likely causes it. A failure that already points at a line of
     * the user's own test stays as it is.
     */
    private TestResult withChangedLine(TestResult test) {
        // A failure that has a location but no counterexample file comes from a test that the user has written.
        boolean pointsIntoUsersTest = test.location() != null && test.counterexample() == null;
        if (!test.isNewFailure() || pointsIntoUsersTest) {
            return test;
        }
        // No patch is blamed yet, so the hunks of all patches are equally suspect.
        return LikeliestLine.addTo(test, GENERIC_FAILURE_KIND, coverage, /* isOfBlamedPatch= */ _ -> true);
    }
}
