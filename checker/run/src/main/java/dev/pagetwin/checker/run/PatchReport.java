package dev.pagetwin.checker.run;

import dev.pagetwin.checker.kernel.coverage.CoverageReport;
import dev.pagetwin.checker.kernel.coverage.HunkCoverage;
import dev.pagetwin.checker.kernel.coverage.PatchCoverage;
import dev.pagetwin.checker.kernel.fuzz.Failure;
import dev.pagetwin.checker.kernel.fuzz.Finding;
import dev.pagetwin.checker.kernel.fuzz.Replayer;
import dev.pagetwin.checker.kernel.fuzz.Runner;
import dev.pagetwin.checker.kernel.patch.Series;
import dev.pagetwin.checker.kernel.text.CReproducer;
import dev.pagetwin.checker.kernel.text.KernelCex;
import dev.pagetwin.checker.kernel.text.KernelCexText;
import dev.pagetwin.checker.kernel.vm.GuestException;
import dev.pagetwin.checker.report.Wrap;
import dev.pagetwin.checker.stop.Unsupported;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.Output;
import dev.pagetwin.checker.target.TestResult;
import dev.pagetwin.checker.target.Verdict;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;

/** Ties a regression to the series: the changed lines that ran, the first failing patch, and a report to reply with. */
record PatchReport(Series series, LinuxKernels kernels, PatchCoverage coverage, KernelFailures failures) {
    private static final int WIDTH = 78;

    /** Writes the report and the C reproducer next to the test's counterexample, if it has one. */
    TestResult explain(TestResult test, Finding finding) {
        CoverageReport ran = coverage.measure(instructions(finding));
        PatchVerdict.Culprit culprit = PatchVerdict.firstFailing(series.patches(), patch -> after(patch, finding));
        List<String> lines = new ArrayList<>(wrap("First failing patch: " + culprit.text()));
        lines.addAll(wrap("Changed lines that ran in this program: "
                + (ran.ranLines().isEmpty() ? "none recorded" : String.join(" ", ran.ranLines()))));
        Path file = test.counterexample();
        if (file != null) {
            KernelCex cex = failures.cex(finding, file);
            Path report = file.resolveSibling(test.name() + ".txt");
            Path reproducer = file.resolveSibling(test.name() + ".c");
            List<String> text = new ArrayList<>(wrap("pagetwin found a failure with " + series.description()
                    + " applied. The base kernel does not fail this way."));
            text.add("");
            text.addAll(lines);
            text.add("");
            text.addAll(KernelCexText.lines(cex));
            text.addAll(List.of("", "C reproducer:", "  " + reproducer.getFileName(), ""));
            if (failures.context().tryWrite(() -> {
                Output.write(report, String.join("\n", text));
                Output.write(reproducer, CReproducer.of(cex));
            })) {
                lines.addAll(List.of("report: " + report, "C reproducer: " + reproducer));
            }
        }
        return atHunk(
                        test,
                        finding.failure().title(),
                        ran,
                        hunk -> series.comesFrom(culprit.index(), hunk.file(), hunk.hunk()))
                .withDetail(test.detail().stripTrailing() + "\n" + String.join("\n", lines));
    }

    /** Points at a hunk that ran, if any did. A suspect comes first, then the one with the most lines that ran. */
    static TestResult atHunk(TestResult test, String rule, CoverageReport ran, Predicate<HunkCoverage> suspect) {
        return ran.hunks().stream()
                .max(Comparator.comparing((HunkCoverage hunk) -> hunk.status() == HunkCoverage.Status.RAN)
                        .thenComparing(hunk -> hunk.status() == HunkCoverage.Status.FOLDED)
                        .thenComparing(HunkCoverage::untested)
                        .thenComparing(suspect::test)
                        .thenComparing(HunkCoverage::linesRan))
                .map(hunk ->
                        test.withLocation(new TestResult.Location(hunk.file().path(), hunk.line(), rule, List.of())))
                .orElse(test);
    }

    static List<String> wrap(String text) {
        return Wrap.words("", Output.oneLine(text), WIDTH);
    }

    private BitSet instructions(Finding finding) {
        try (Runner runner = new Runner(failures.target().vm())) {
            return runner.run(finding.program()).trace().coverage();
        } catch (GuestException | Runner.Crash e) {
            return new BitSet();
        }
    }

    private Verdict after(Series.Patch patch, Finding finding) {
        try (Runner runner = new Runner(kernels.vm(kernels.build(patch.after())))) {
            Failure failure =
                    Replayer.replay(runner, failures.kernel(), finding).failure();
            // The program may also meet an unrelated bug of the base.
            return failure != null && finding.failure().excusedBy(failure) ? Verdict.FAIL : Verdict.PASS;
        } catch (BadInput | Unsupported | GuestException | Runner.Crash e) {
            return Verdict.SKIP;
        }
    }
}
