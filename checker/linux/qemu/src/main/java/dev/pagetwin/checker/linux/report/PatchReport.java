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

/** Explains a failure to the author of a series, in a report that can be mailed as a reply. */
public record PatchReport(Series series, RunContext context) {
    private static final int WIDTH = 78;

    /** {@code /a/b/} in {@code /a/b/fix.patch}, but never the whole path. */
    private static final String LEADING_DIRECTORIES = "^/(.*/)?(?=.)";

    /**
     * {@code suspect} has the line to blame. It is {@code last}, unless only the earlier programs can have run changed
     * code.
     */
    public record CodeThatRan(CoverageReport earlier, CoverageReport last, CoverageReport suspect) {}

    /** Writes the report and the reproducer next to the result's counterexample file, if there are both. */
    public TestResult explain(
            TestResult test,
            KernelCex cex,
            StateTable pages,
            Reproducers.@Nullable Reproducer reproducer,
            CodeThatRan ran,
            Culprit culprit) {
        List<String> attribution = new ArrayList<>(culpritLines(culprit));
        if (cex.finding().earlier().isEmpty()) {
            attribution.addAll(codeLines("in this program", ran.last()));
        } else {
            attribution.addAll(codeLines("before the last program", ran.earlier()));
            attribution.addAll(codeLines("in the last program", ran.last()));
        }
        Path file = test.counterexample();
        List<String> detail = new ArrayList<>(attribution);
        if (file != null && reproducer != null) {
            Path reportFile = Output.freeName(file.resolveSibling(test.name() + ".txt"));
            Path reproducerFile = Output.freeName(file.resolveSibling(test.name() + ".c"), reproducer.source());
            List<String> body = new ArrayList<>(KernelCexText.forMail(cex, pages.differenceLines()));
            body.addAll(List.of("", "C reproducer:", "  " + reproducerFile.getFileName()));
            boolean isWritten = context.tryWrite(() -> {
                Output.writeOwn(reportFile, mailText(attribution, body));
                Output.writeOwn(reproducerFile, reproducer.source());
            });
            if (isWritten) {
                detail.addAll(linesAboutFiles(reportFile, reproducerFile, reproducer));
            }
        }
        int culpritNumber = culprit.index() + 1; // as in [PATCH 1/3], from 1
        Predicate<HunkCoverage> isOfCulprit =
                hunk -> hunk.patchesThatRan(series).contains(culpritNumber);
        String failureTitle = cex.finding().failure().title();
        return LikeliestLine.addTo(withAddedDetail(test, detail), failureTitle, ran.suspect(), isOfCulprit);
    }

    private static List<String> culpritLines(Culprit culprit) {
        return wrap("First failing patch: " + culprit.text());
    }

    private static List<String> linesAboutFiles(Path report, Path reproducerFile, Reproducers.Reproducer reproducer) {
        List<String> lines = new ArrayList<>(List.of("report: " + report, "C reproducer: " + reproducerFile));
        reproducer.note().lines().forEach(line -> lines.addAll(Wrap.words("  ", Output.oneLine(line), WIDTH)));
        return lines;
    }

    private static List<String> codeLines(String where, CoverageReport ran) {
        String functions = ran.whereChangedCodeRan();
        return wrap("Changed code that ran " + where + ": " + (functions.isEmpty() ? "none recorded" : functions));
    }

    /** Writes the report of a failure that needs no program: a failed boot, or a lost or gained feature. */
    public TestResult explainBoot(TestResult test, Culprit culprit) {
        List<String> attribution = culpritLines(culprit);
        List<String> body = new ArrayList<>(wrap(test.name() + ": " + test.text()));
        test.detail().lines().forEach(body::add);
        Path report = Output.freeName(context.out().resolve(test.name().replaceAll("\\W+", "-") + ".txt"));
        List<String> detail = new ArrayList<>(attribution);
        if (context.tryWrite(() -> Output.writeOwn(report, mailText(attribution, body)))) {
            detail.add("report: " + report);
        }
        return withAddedDetail(test, detail);
    }

    private String mailText(List<String> attribution, List<String> body) {
        return Stream.of(
                        wrap("pagetwin found a failure with " + seriesName()
                                + " applied. The base kernel does not fail this way."),
                        attribution,
                        body)
                .map(paragraph -> String.join("\n", paragraph) + "\n")
                .collect(Collectors.joining("\n"));
    }

    /** Names the series without the directories of its author's machine. */
    private String seriesName() {
        return series.description().replaceFirst(LEADING_DIRECTORIES, "");
    }

    private static TestResult withAddedDetail(TestResult test, List<String> lines) {
        String detail = test.detail().stripTrailing();
        return test.withDetail((detail.isEmpty() ? "" : detail + "\n") + String.join("\n", lines));
    }

    private static List<String> wrap(String text) {
        return Wrap.words("", Output.oneLine(text), WIDTH);
    }
}
