package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.report.RunPage;
import dev.pagetwin.checker.common.report.RunReport;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.result.VerdictLine;
import dev.pagetwin.checker.linux.report.KernelReport.Note;
import dev.pagetwin.checker.linux.series.coverage.CoverageReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Renders a {@link KernelReport} as text, JSON and HTML. */
record KernelReportFormats(KernelReport report) {
    List<String> briefLines() {
        return NoteRows.brief(notesForTerminal()).linesWith(report.changesOrEmpty());
    }

    private List<Note> notesForTerminal() {
        if (report.verdict() == Verdict.PASS && !report.patchTitle().isEmpty()) {
            return TerminalNotes.afterPatchPassed(report.notes());
        }
        boolean hasNewFailure = report.tests().stream().anyMatch(TestResult::isNewFailure);
        return hasNewFailure ? TerminalNotes.afterNewFailure(report.notes()) : report.notes();
    }

    List<String> completeLines() {
        List<String> lines = NoteRows.complete(report.notes()).linesWith(report.changesOrEmpty());
        if (!report.counters().isEmpty()) {
            lines.add("counters");
        }
        report.counters().forEach((name, count) -> lines.add(String.format(Locale.ROOT, "%,12d  %s", count, name)));
        return lines;
    }

    String fileText() {
        String verdictLine = Output.oneLine(report.verdict() + ": " + KernelConclusion.of(report));
        List<String> lines = new ArrayList<>(List.of(verdictLine, ""));
        for (TestResult test : failedAndInconclusiveTests()) {
            lines.addAll(RunReport.testLines(test, Colours.PLAIN));
            lines.add("");
        }
        lines.addAll(completeLines());
        return String.join("\n", lines) + "\n";
    }

    private List<TestResult> failedAndInconclusiveTests() {
        return Stream.concat(
                        report.tests().stream().filter(TestResult::isNewFailure),
                        report.tests().stream().filter(TestResult::isInconclusive))
                .toList();
    }

    Record json() {
        KernelReport.SearchDescription search = report.search();
        CoverageReport coverage = report.coverage();
        return new JsonReport(
                NoteRows.complete(report.notes()).linesWith(report.changesOrEmpty()),
                report.counters(),
                search == null ? null : search.json().get(),
                coverage == null ? null : coverage.json());
    }

    /** The names of the components are the JSON keys. */
    private record JsonReport(
            List<String> summary,
            Map<String, Long> counters,
            @Json.OmitNull @Nullable Record exploration,
            @Json.OmitNull @Nullable Record coverage) {}

    String html(VerdictLine lastLine) {
        KernelReport.SearchDescription search = report.search();
        NoteRows briefRows = NoteRows.brief(report.notes());
        // The rows that say what was tested, for the top of the page.
        List<String> header = Stream.of(Topic.BASE, Topic.BROKEN, Topic.WARNING, Topic.SERIES, Topic.KERNEL)
                .flatMap(topic -> briefRows.row(topic).stream())
                .toList();
        // The page shows the behaviour changes in a section of their own, so the brief text leaves them out.
        return new PatchPage(
                        report.patchTitle(),
                        lastLine.text(),
                        failedAndInconclusiveTests(),
                        /* tables= */ RunPage.Section.ofOutcomes(report.tests()),
                        header,
                        report.changesOrEmpty(),
                        Objects.requireNonNullElse(report.coverage(), CoverageReport.EMPTY),
                        briefRows.linesWithoutChanges(),
                        completeLines(),
                        search == null ? null : search.htmlTables().get())
                .html();
    }
}
