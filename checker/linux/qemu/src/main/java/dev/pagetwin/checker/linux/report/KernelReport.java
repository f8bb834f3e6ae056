package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.linux.series.coverage.CoverageReport;
import dev.pagetwin.checker.linux.series.patch.TreeFiles;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The finished report of a run on a kernel. Its text has a complete form, and a brief one for the terminal.
 *
 * @param patchTitle empty without a series
 * @param tests the results, which alone decide the verdict
 * @param behaviourChanges those that do not fail the run; null if nothing was compared with the base
 * @param caveats remarks for the verdict's line that do not fail the run, such as {@code 2 new warnings}
 * @param coverage null without a series, or if it is unknown
 * @param search null if the command made none
 */
public record KernelReport(
        String patchTitle,
        List<TestResult> tests,
        @Nullable List<TestResult> behaviourChanges,
        List<String> caveats,
        @Nullable CoverageReport coverage,
        @Nullable SearchDescription search,
        List<Note> notes,
        Map<String, Long> counters,
        String passMessage) {
    /** Decides where a {@link Note} is shown. The complete report and JSON have every note. */
    public enum Relevance {
        /** After a new failure, the terminal omits those of these notes that say what was tested. */
        THIS_RUN,

        /** A bug of the base, or a limit that any patch would have. The terminal omits it if a series passes. */
        BACKGROUND,

        /** Shown only in the complete form. */
        DETAIL
    }

    public record Note(Topic topic, String text, Relevance relevance) {
        boolean isInBriefForm() {
            return relevance != Relevance.DETAIL;
        }
    }

    /**
     * {@code extent} is a text such as {@code 900 transitions, 80 schedules}. The records are serialised as they are.
     */
    public record SearchDescription(String extent, Supplier<Record> json, Supplier<Record> htmlTables) {}

    /** {@code explain} adds details to a result, and must not change its verdict. */
    public KernelReport withExplanations(UnaryOperator<TestResult> explain, List<Note> furtherNotes) {
        List<TestResult> changes = behaviourChanges;
        return new KernelReport(
                patchTitle,
                tests.stream().map(explain).toList(),
                changes == null ? null : changes.stream().map(explain).toList(),
                caveats,
                coverage,
                search,
                Stream.concat(notes.stream(), furtherNotes.stream()).toList(),
                counters,
                passMessage);
    }

    /** The terminal gets the brief form, unless {@code verbose} is set or the file cannot be written. */
    public RunResult writeFileAndSummarise(RunContext context, boolean verbose) {
        KernelReportFormats formats = new KernelReportFormats(this);
        Path file = Output.freeName(context.out().resolve(TreeFiles.REPORT));
        boolean isFileWritten = context.tryWrite(() -> Output.writeOwn(file, formats.fileText()));
        boolean printsEverything = verbose || !isFileWritten;
        List<String> lines = new ArrayList<>(printsEverything ? formats.completeLines() : formats.briefLines());
        if (isFileWritten) {
            lines.add("complete report: " + file);
        }
        return toResult(lines);
    }

    /** For a command that writes no file, and prints each test's result itself. So this omits output and changes. */
    public RunResult resultWithCompleteNotes() {
        List<Note> withoutOutput =
                notes.stream().filter(note -> note.topic() != Topic.OUTPUT).toList();
        return toResult(NoteRows.complete(withoutOutput).linesWithoutChanges());
    }

    /** For {@code linux run}: no description of the search, and no notes of relevance {@link Relevance#DETAIL}. */
    public RunResult resultWithBriefNotes() {
        List<Note> briefNotes = notes.stream().filter(Note::isInBriefForm).toList();
        KernelReport shortened = new KernelReport(
                patchTitle,
                tests,
                behaviourChanges,
                caveats,
                coverage,
                /* search= */ null,
                briefNotes,
                counters,
                passMessage);
        return shortened.resultWithCompleteNotes();
    }

    private RunResult toResult(List<String> lines) {
        KernelReportFormats formats = new KernelReportFormats(this);
        return new RunResult(
                tests, lines, KernelConclusion.of(this), formats.json(), formats::html, /* hasCompleteReport= */ true);
    }

    Verdict verdict() {
        return new RunResult(tests, /* summary= */ List.of()).verdict();
    }

    List<TestResult> changesOrEmpty() {
        return Objects.requireNonNullElse(behaviourChanges, List.of());
    }
}
