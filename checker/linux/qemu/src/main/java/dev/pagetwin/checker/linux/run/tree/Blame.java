package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.linux.run.FailurePages;
import dev.pagetwin.checker.linux.run.KernelRun;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.PatchReport;
import dev.pagetwin.checker.linux.report.Topic;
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
 * Ties the new failures of one session to the series: each gets its first failing patch, a changed line, and a report
 * to mail.
 */
final class Blame {
    private final KernelPair pair;
    private final Session session;
    private final PatchReport report;
    private final CoverageReport coverage;

    /** The titles that were bisected. A replay of many files may fail with one title many times. */
    private final Set<String> bisected = new HashSet<>();

    /** @param ran the instructions that the session has run */
    Blame(KernelPair pair, BitSet ran) {
        this.pair = pair;
        this.session = pair.session();
        this.report = new PatchReport(session.series(), session.context());
        this.coverage = pair.coverage().lines(ran);
    }

    /** Returns all results of the session. {@code run} is null if the patched kernel has not booted. */
    List<TestResult> explain(@Nullable KernelRun run) {
        List<TestResult> results = new ArrayList<>();
        if (run != null) {
            for (TestResult difference : pair.compareFeatures(run.features())) {
                if (difference.verdict() == Verdict.PASS) {
                    pair.session().summary().line(Topic.NEW, difference.name() + " " + difference.message());
                    continue;
                }
                results.add(explainFeature(difference, run.features()));
            }
        }
        for (TestResult test : session.summary().tests()) {
            results.add(explain(session.kernels().withLines(test), run));
        }
        return results;
    }

    private TestResult explainFeature(TestResult difference, Capabilities patched) {
        if (!session.context().fails(difference) && !difference.isInconclusive()) {
            return difference;
        }
        return ask(
                located(difference),
                Symptom.ofFeature(difference, pair.baseFeatures(patched)),
                Hint.NONE,
                report::explainBoot);
    }

    private TestResult explain(TestResult test, @Nullable KernelRun run) {
        if (!session.context().fails(test)) {
            return test;
        }
        BaseKernel base = pair.base();
        if (base == null) {
            return VerdictTable.judge(new FailureWithoutBase(test));
        }
        if (run == null) {
            return ask(located(test), Symptom.ofBoot(base.bootErrors()), Hint.NONE, report::explainBoot);
        }
        Finding finding = run.regressions().get(test.name());
        if (finding == null) {
            return located(test);
        }
        boolean firstOfItsTitle = bisected.add(finding.failure().title());
        return firstOfItsTitle || test.counterexample() != null
                ? explainProgram(test, finding, run, base)
                : located(test);
    }

    private TestResult explainProgram(TestResult test, Finding finding, KernelRun run, BaseKernel base) {
        BuiltSeries kernels = session.kernels();
        Failure failure = finding.failure();
        Failure located = failure.withDetail(kernels.stacks().withLines(failure.detail()))
                .withRaceStacks(kernels.stacks()
                        .withLines(String.join("\n", failure.raceStacks()))
                        .lines()
                        .toList());
        Finding withLines = new Finding(finding.earlier(), finding.program(), located);
        Path file = test.counterexample();
        KernelCex cex = run.failures().cex(withLines, file == null ? Path.of(test.name()) : file);
        ProgramBuilder builder = new ProgramBuilder(
                kernels.target().setup(), null, Overlay.NONE, session.context().progress());
        Reproducers reproducers = new Reproducers(
                builder,
                Directories.parent(base.vm().initramfs()),
                session.context().stop());
        CoverageReport inLast = changedCodeOf(finding::coverageOn, base);
        CoverageReport inEarlier = changedCodeOf(finding::earlierCoverageOn, base);
        // A failure that no changed code precedes in its own program was prepared by an earlier one.
        boolean blamesEarlier =
                !finding.earlier().isEmpty() && inLast.functionsThatRan().isEmpty();
        PatchReport.CodeThatRan ran =
                new PatchReport.CodeThatRan(inEarlier, inLast, blamesEarlier ? inEarlier : inLast);
        TestResult withPage = new FailurePages(run).withPage(test, finding, cex);
        StateTable pages = new FailurePages(run).table(finding);
        // The reproducer is tested on this session's guests, which are gone when the patch is known.
        Reproducers.Reproducer reproducer = file == null ? null : reproducers.of(cex, run.runner(), base.runner());
        Hint hint = new Hint(
                ran.suspect().patchesThatRan(session.series()),
                blamesEarlier ? "in an earlier program" : "in this program");
        return ask(
                withPage,
                Symptom.ofFailure(finding),
                hint,
                (result, culprit) -> report.explain(result, cex, pages, reproducer, ran, culprit));
    }

    /** Returns the test as it is. {@link Attribution} explains it after the verdict. */
    private TestResult ask(
            TestResult test, Symptom symptom, Hint hint, BiFunction<TestResult, Culprit, TestResult> explain) {
        Bisection bisection = new Bisection(session.series().patches(), hint);
        session.attribution()
                .ask(test.name(), test.message(), new Attribution.Question(session, symptom, bisection, explain));
        return test;
    }

    /** The changed lines that some programs run. Only the base can run a deleted one. */
    private CoverageReport changedCodeOf(Function<Runner, BitSet> programs, BaseKernel base) {
        CoverageReport added = pair.coverage().lines(instructionsOf(programs, pair.patched()));
        return base.deletedLines().isEmpty()
                ? added
                : base.deletedLines().addTo(added, instructionsOf(programs, base.runner()));
    }

    private static BitSet instructionsOf(Function<Runner, BitSet> programs, Runner runner) {
        try {
            return programs.apply(runner);
        } catch (GuestException | Runner.Crash e) {
            return new BitSet();
        }
    }

    /** Points a failure at a changed line, unless it points at a test of the user's. */
    private TestResult located(TestResult test) {
        boolean inUsersTest = test.location() != null && test.counterexample() == null;
        return test.isNewFailure() && !inUsersTest
                ? PatchReport.atLine(test, "Divergence", coverage, hunk -> true)
                : test;
    }
}
