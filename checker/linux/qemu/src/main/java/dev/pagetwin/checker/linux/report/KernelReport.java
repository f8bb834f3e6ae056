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
 * The finished report of a command that tests a real kernel. {@link KernelSummary} collects the contents during the
 * run, and {@link KernelReportFormats} renders them. The text consists of {@link Note}s. It has a complete form, and a
 * brief form that leaves out details.
 *
 * <p>The command prints the result of one of these methods:
 *
 * <ul>
 *   <li>{@link #writeFileAndSummarise} writes the complete form to a file, and gives the terminal the brief form;
 *   <li>{@link #resultWithCompleteNotes} and {@link #resultWithBriefNotes} write no file. The terminal gets the notes
 *       of the complete or of the brief form.
 * </ul>
 *
 * <p>The <em>base</em> is the kernel without the patch series. A <em>behaviour change</em> is a difference from the
 * base that the specification allows. A failure is <em>new</em> unless it is a known bug.
 *
 * @param patchTitle the title of the series; empty without one
 * @param tests the results, which alone decide the verdict
 * @param behaviourChanges those of the {@code tests} that report a behaviour change without failing the run; null if
 *     nothing was compared with the base
 * @param caveats remarks for the verdict's line that do not fail the run, such as {@code 2 new warnings}
 * @param coverage which changed lines have run; null without a series, or if the coverage is unknown
 * @param search the description of the search for failures; null if the command made no search
 * @param counters the statistics that end the complete report, by their labels
 * @param passMessage what a PASS says, such as {@code no new failure}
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
        /** Specific to this run. After a new failure, the terminal omits the notes that say what was tested. */
        THIS_RUN,

        /**
         * A bug of the base, or a limit of the test that would apply to any patch. The terminal omits such a note if a
         * series passes.
         */
        BACKGROUND,

        /** Shown only in the complete form. */
        DETAIL
    }

    /** One statement about the run. */
    public record Note(Topic topic, String text, Relevance relevance) {
        boolean isInBriefForm() {
            return relevance != Relevance.DETAIL;
        }
    }

    /**
     * The description of a search for failures.
     *
     * @param extent how much was tested, as text for the user, such as {@code 900 transitions, 80 schedules}
     * @param json makes the search's part of the JSON report: a record, which is serialised as it is
     * @param htmlTables makes the record from which the HTML report draws its tables of states and calls
     */
    public record SearchDescription(String extent, Supplier<Record> json, Supplier<Record> htmlTables) {}

    /**
     * Returns a copy with more details.
     *
     * @param explain adds details to a test result, and must not change its verdict
     */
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

    /**
     * Writes the complete report to {@code --out}, and returns the result for the terminal. The terminal gets the brief
     * form, unless {@code verbose} is set or the file cannot be written.
     */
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

    /**
     * Returns the result for a command that writes no report file. Such a command prints each test's result itself, so
     * the text repeats neither the tests' output nor the behaviour changes.
     */
    public RunResult resultWithCompleteNotes() {
        List<Note> withoutOutput =
                notes.stream().filter(note -> note.topic() != Topic.OUTPUT).toList();
        return toResult(NoteRows.complete(withoutOutput).linesWithoutChanges());
    }

    /**
     * Returns the result for the command {@code linux run}. It is like {@link #resultWithCompleteNotes}, but without
     * the description of the search, and without notes of relevance {@link Relevance#DETAIL}.
     */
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

    /** The result of the command, with these lines as its summary. */
    private RunResult toResult(List<String> lines) {
        KernelReportFormats formats = new KernelReportFormats(this);
        return new RunResult(
                tests, lines, KernelConclusion.of(this), formats.json(), formats::html, /* hasCompleteReport= */ true);
    }

    /** The verdict of the whole run, which {@link RunResult} derives from those of the tests. */
    Verdict verdict() {
        return new RunResult(tests, /* summary= */ List.of()).verdict();
    }

    List<TestResult> changesOrEmpty() {
        return Objects.requireNonNullElse(behaviourChanges, List.of());
    }
}
