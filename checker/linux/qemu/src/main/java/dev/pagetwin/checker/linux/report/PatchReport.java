package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.series.coverage.CoverageReport;
import dev.pagetwin.checker.linux.series.coverage.HunkCoverage;
import dev.pagetwin.checker.linux.series.patch.Culprit;
import dev.pagetwin.checker.linux.series.patch.Series;
import dev.pagetwin.checker.linux.triage.cex.KernelCexText;
import dev.pagetwin.checker.linux.triage.repro.Reproducers;
import dev.pagetwin.checker.linux.triage.timeline.StateTable;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Explains a failure to the author of a patch series. It adds two things to the test result: the first patch with which
 * the failure occurs, and the changed code that ran. It also writes a C reproducer, and a text report that can be
 * mailed as a reply to the series.
 */
public record PatchReport(Series series, RunContext context) {
    private static final int WIDTH = 78;

    /**
     * The changed code that ran on the way to a failure. Most failures need one test program, but some occur only after
     * earlier programs have run in the same boot.
     *
     * @param earlier the code that those earlier programs run
     * @param last the code that the failing program runs
     * @param suspect either {@code earlier} or {@code last}: the code in which to look for the line to blame
     */
    public record CodeThatRan(CoverageReport earlier, CoverageReport last, CoverageReport suspect) {}

    /**
     * Explains the failure of a program, and gives the result the location of a changed line. If the result has a
     * counterexample file, the report and the reproducer are written next to that file.
     *
     * @param cex the counterexample: the failure, and the programs that cause it
     * @param pages the state of the memory pages after each system call, with and without the series
     * @param reproducer the C reproducer, or null
     * @param culprit the first failing patch
     */
    public TestResult explain(
            TestResult test,
            KernelCex cex,
            StateTable pages,
            Reproducers.@Nullable Reproducer reproducer,
            CodeThatRan ran,
            Culprit culprit) {
        List<String> blame = new ArrayList<>(wrap("First failing patch: " + culprit.text()));
        if (cex.finding().earlier().isEmpty()) {
            blame.addAll(codeLines("in this program", ran.last()));
        } else {
            blame.addAll(codeLines("before the last program", ran.earlier()));
            blame.addAll(codeLines("in the last program", ran.last()));
        }
        Path file = test.counterexample();
        List<String> detail = new ArrayList<>(blame);
        if (file != null && reproducer != null) {
            List<String> description = KernelCexText.forMail(cex, pages.differenceLines());
            detail.addAll(writeFilesBeside(file, test.name(), blame, description, reproducer));
        }
        // patchesThatRan() numbers the patches from 1, and index() from 0.
        Predicate<HunkCoverage> isOfCulprit =
                hunk -> hunk.patchesThatRan(series).contains(culprit.index() + 1);
        String failureTitle = cex.finding().failure().title();
        return LikeliestLine.addTo(withAddedDetail(test, detail), failureTitle, ran.suspect(), isOfCulprit);
    }

    /**
     * Writes the report and the C reproducer next to a counterexample file. Returns the lines that tell the user about
     * them, or no lines if they cannot be written.
     */
    private List<String> writeFilesBeside(
            Path file, String name, List<String> blame, List<String> description, Reproducers.Reproducer reproducer) {
        Path report = file.resolveSibling(name + ".txt");
        Path reproducerFile = file.resolveSibling(name + ".c");
        List<String> body = new ArrayList<>(description);
        body.addAll(List.of("", "C reproducer:", "  " + reproducerFile.getFileName()));
        boolean written = context.tryWrite(() -> {
            Output.write(report, mailText(blame, body));
            Output.write(reproducerFile, reproducer.source());
        });
        if (!written) {
            return List.of();
        }
        List<String> lines = new ArrayList<>(List.of("report: " + report, "C reproducer: " + reproducerFile));
        reproducer.note().lines().forEach(line -> lines.addAll(Wrap.words("  ", Output.oneLine(line), WIDTH)));
        return lines;
    }

    private static List<String> codeLines(String where, CoverageReport ran) {
        String functions = ran.whereChangedCodeRan();
        return wrap("Changed code that ran " + where + ": " + (functions.isEmpty() ? "none recorded" : functions));
    }

    /** Writes the report of a failure that needs no program: a crash at boot, or a lost feature. */
    public TestResult explainBoot(TestResult test, Culprit culprit) {
        List<String> blame = new ArrayList<>(wrap("First failing patch: " + culprit.text()));
        List<String> body = new ArrayList<>(wrap(test.name() + ": " + test.text()));
        test.detail().lines().forEach(body::add);
        Path report = context.out().resolve(test.name().replaceAll("\\W+", "-") + ".txt");
        if (context.tryWrite(() -> Output.write(report, mailText(blame, body)))) {
            blame.add("report: " + report);
        }
        return withAddedDetail(test, blame);
    }

    /**
     * The text of a report, in three paragraphs: an introduction, {@code blame} (which patch and code are suspected),
     * and {@code body} (the description of the failure).
     */
    private String mailText(List<String> blame, List<String> body) {
        return Stream.of(
                        wrap("pagetwin found a failure with " + seriesName()
                                + " applied. The base kernel does not fail this way."),
                        blame,
                        body)
                .map(paragraph -> String.join("\n", paragraph) + "\n")
                .collect(Collectors.joining("\n"));
    }

    /** Names the series without the directories of its author's machine. */
    private String seriesName() {
        // Strips the directories from an absolute path: "/home/me/fix.patch" becomes "fix.patch".
        return series.description().replaceFirst("^/(.*/)?(?=.)", "");
    }

    private static TestResult withAddedDetail(TestResult test, List<String> lines) {
        String detail = test.detail().stripTrailing();
        return test.withDetail((detail.isEmpty() ? "" : detail + "\n") + String.join("\n", lines));
    }

    private static List<String> wrap(String text) {
        return Wrap.words("", Output.oneLine(text), WIDTH);
    }
}
