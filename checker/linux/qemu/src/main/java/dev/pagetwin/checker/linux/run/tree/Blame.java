package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.FindingCoverage;
import dev.pagetwin.checker.linux.report.LikeliestLine;
import dev.pagetwin.checker.linux.report.PatchReport;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.run.KernelRun;
import dev.pagetwin.checker.linux.run.PageStateExplainer;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.series.coverage.CoverageReport;
import dev.pagetwin.checker.linux.series.kbuild.program.ProgramBuilder;
import dev.pagetwin.checker.linux.series.patch.Bisection;
import dev.pagetwin.checker.linux.series.patch.Bisection.Hint;
import dev.pagetwin.checker.linux.series.patch.Culprit;
import dev.pagetwin.checker.linux.series.patch.Overlay;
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
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Adds to a session's new failures the changed line, the first failing patch, and a report with a C reproducer. It
 * collects the evidence while the VMs are booted, and leaves the bisection to {@link Attribution}.
 */
final class Blame {
    /** For the reports that group source locations by the kind of failure. */
    private static final String GENERIC_FAILURE_KIND = "Divergence";

    private final KernelPair pair;
    private final Session session;
    private final PatchReport patchReport;

    private final CoverageReport coverage;

    /** A replay of many files may show the same failure many times. */
    private final Set<String> bisectedTitles = new HashSet<>();

    Blame(KernelPair pair, BitSet executed) {
        this.pair = pair;
        this.session = pair.session();
        this.patchReport = new PatchReport(session.series(), session.context());
        this.coverage = pair.coverage().measureLinesOnly(executed);
    }

    /** The list starts with the features in which the kernels differ. {@code run} is null if the boot has failed. */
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

    private TestResult explainResult(TestResult test, @Nullable KernelRun run) {
        if (!session.context().failsRun(test)) {
            return test;
        }
        BaseKernel base = pair.base();
        if (base == null) {
            return VerdictTable.judge(new FailureWithoutBase(test));
        }
        if (run == null) {
            // The patched kernel has not booted, so look for the first patch with which the boot fails.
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
        // To save time, bisect one failure for each title, and those with their own file, whose report names the patch.
        boolean needsBisection = isFirstOfItsTitle || test.counterexample() != null;
        return needsBisection ? explainProgram(test, finding, run, base) : withChangedLine(test);
    }

    /**
     * All evidence is collected now, because the VMs may be shut down by the time that bisection has found the patch.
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

    private static Path fileToReplay(TestResult test) {
        Path counterexample = test.counterexample();
        return counterexample == null ? Path.of(test.name()) : counterexample;
    }

    private static PatchReport.CodeThatRan changedCodeRunBy(Finding finding, FailingProgramRuns reruns) {
        FindingCoverage instructions = new FindingCoverage(finding);
        CoverageReport ofLastProgram = reruns.changedLinesOf(instructions::ofLastProgram);
        CoverageReport ofEarlierPrograms = reruns.changedLinesOf(instructions::ofEarlierPrograms);
        CoverageReport ofBlamedProgram =
                blamesEarlierProgram(finding, ofLastProgram) ? ofEarlierPrograms : ofLastProgram;
        return new PatchReport.CodeThatRan(ofEarlierPrograms, ofLastProgram, ofBlamedProgram);
    }

    private Hint suspectedPatches(Finding finding, PatchReport.CodeThatRan changedCode) {
        CoverageReport ofBlamedProgram = changedCode.suspect();
        return new Hint(
                ofBlamedProgram.patchesThatRan(session.series()),
                blamesEarlierProgram(finding, changedCode.last()) ? "in an earlier program" : "in this program");
    }

    /** If the failing program runs no changed code, the earlier programs are blamed. */
    private static boolean blamesEarlierProgram(Finding finding, CoverageReport ofLastProgram) {
        return !finding.earlier().isEmpty()
                && ofLastProgram.whereChangedCodeRan().isEmpty();
    }

    private Finding withSourceLines(Finding finding) {
        Failure failure = finding.failure();
        String detail = session.kernels().sourceLookup().withSourceLines(failure.detail());
        String raceStacks = session.kernels().sourceLookup().withSourceLines(String.join("\n", failure.raceStacks()));
        Failure symbolized =
                failure.withDetail(detail).withRaceStacks(raceStacks.lines().toList());
        return new Finding(finding.earlier(), finding.program(), symbolized);
    }

    private void bisectLater(
            TestResult test, Symptom symptom, Hint hint, BiFunction<TestResult, Culprit, TestResult> addCulprit) {
        Bisection bisection = new Bisection(session.series().patches(), hint);
        Attribution.CulpritQuery query = new Attribution.CulpritQuery(session, symptom, bisection, addCulprit);
        session.attribution().register(test.name(), test.message(), query);
    }

    /** A failure that already points at a line of the user's own test stays as it is. */
    private TestResult withChangedLine(TestResult test) {
        // A failure that has a location but no counterexample file comes from a test that the user has written.
        boolean pointsIntoUsersTest = test.location() != null && test.counterexample() == null;
        if (!test.isNewFailure() || pointsIntoUsersTest) {
            return test;
        }
        // No patch is blamed yet, so the hunks of all patches are equally suspect.
        return LikeliestLine.addTo(test, GENERIC_FAILURE_KIND, coverage, /* isOfBlamedPatch= */ _ -> true);
    }

    /** Runs a failing program again on both kernels, for {@link Blame}. The session's guests must still be booted. */
    private record FailingProgramRuns(KernelPair pair, BaseKernel base) {
        /** Added lines are measured on the patched kernel, and deleted lines on the base. */
        CoverageReport changedLinesOf(Function<Runner, BitSet> programs) {
            CoverageReport added = pair.coverage().measureLinesOnly(instructionsOf(programs, pair.patched()));
            return base.deletedLines().isEmpty()
                    ? added
                    : base.deletedLines().mergeInto(added, instructionsOf(programs, base.runner()));
        }

        /** None if the guest fails. */
        private static BitSet instructionsOf(Function<Runner, BitSet> programs, Runner runner) {
            try {
                return programs.apply(runner);
            } catch (GuestException | Runner.Crash _) {
                return new BitSet();
            }
        }

        Reproducers.Reproducer makeReproducer(KernelCex cex, KernelRun run) {
            Session session = pair.session();
            RunContext context = session.context();
            ProgramBuilder builder = new ProgramBuilder(
                    session.kernels().target().setup(), /* linux= */ null, Overlay.NONE, context.progress());
            Path workDirectory = Directories.parent(base.vm().initramfs());
            return new Reproducers(builder, workDirectory, context.stop()).of(cex, run.runner(), base.runner());
        }
    }
}
