package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.report.RunReport;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunHtml;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.result.VerdictLine;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.series.coverage.CoverageReport;
import dev.pagetwin.checker.linux.series.patch.TreeFiles;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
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

    private static final Set<Topic> UNTESTED_TOPICS =
            Set.of(Topic.UNTESTED, Topic.SKIPPED, Topic.UNCOUNTED, Topic.LAYOUT, Topic.LEFT_OUT);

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
        Path file = Output.freeName(context.out().resolve(TreeFiles.REPORT));
        boolean isFileWritten = context.tryWrite(() -> Output.writeOwn(file, fileText()));
        boolean printsEverything = verbose || !isFileWritten;
        List<String> lines = new ArrayList<>(printsEverything ? completeLines() : briefLines());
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
        return new RunResult(
                tests,
                lines,
                KernelConclusion.of(this),
                json(),
                new RunHtml.KernelPage(this::html),
                /* hasCompleteReport= */ true);
    }

    Verdict verdict() {
        return new RunResult(tests, /* summary= */ List.of()).verdict();
    }

    List<TestResult> changesOrEmpty() {
        return Objects.requireNonNullElse(behaviourChanges, List.of());
    }

    // The report as text, JSON and HTML.

    private List<String> briefLines() {
        return NoteRows.brief(notesForTerminal()).linesWith(changesOrEmpty());
    }

    private List<Note> notesForTerminal() {
        if (verdict() == Verdict.PASS && !patchTitle.isEmpty()) {
            return notesAfterPatchPassed(notes);
        }
        boolean hasNewFailure = tests.stream().anyMatch(TestResult::isNewFailure);
        return hasNewFailure ? notesAfterNewFailure(notes) : notes;
    }

    private List<String> completeLines() {
        List<String> lines = NoteRows.complete(notes).linesWith(changesOrEmpty());
        if (!counters.isEmpty()) {
            lines.add("counters");
        }
        counters.forEach((name, count) -> lines.add(String.format(Locale.ROOT, "%,12d  %s", count, name)));
        return lines;
    }

    private String fileText() {
        String verdictLine = Output.oneLine(verdict() + ": " + KernelConclusion.of(this));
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
                        tests.stream().filter(TestResult::isNewFailure),
                        tests.stream().filter(TestResult::isInconclusive))
                .toList();
    }

    private Record json() {
        return new JsonReport(
                NoteRows.complete(notes).linesWith(changesOrEmpty()),
                counters,
                search == null ? null : search.json().get(),
                coverage == null ? null : coverage.json());
    }

    private String html(VerdictLine lastLine) {
        NoteRows briefRows = NoteRows.brief(notes);
        // The rows that say what was tested, for the top of the page.
        List<String> header = Stream.of(Topic.BASE, Topic.BROKEN, Topic.WARNING, Topic.SERIES, Topic.KERNEL)
                .flatMap(topic -> briefRows.row(topic).stream())
                .toList();
        // The page shows the behaviour changes in a section of their own, so the brief text leaves them out.
        return new PatchPage(
                        patchTitle,
                        lastLine.text(),
                        failedAndInconclusiveTests(),
                        /* tables= */ RunHtml.Section.ofOutcomes(tests),
                        header,
                        changesOrEmpty(),
                        Objects.requireNonNullElse(coverage, CoverageReport.EMPTY),
                        briefRows.linesWithoutChanges(),
                        completeLines(),
                        search == null ? null : search.htmlTables().get())
                .html();
    }

    private static List<Note> notesAfterPatchPassed(List<Note> notes) {
        return notes.stream()
                .filter(note -> note.relevance() == Relevance.THIS_RUN)
                .toList();
    }

    /** The notes on what was tested tell what a PASS is worth, and here would only push the bug off the screen. */
    private static List<Note> notesAfterNewFailure(List<Note> notes) {
        List<Note> shown = new ArrayList<>(notes);
        shown.removeIf(note -> note.topic() == Topic.TESTED || UNTESTED_TOPICS.contains(note.topic()));
        long untestedNotes = notes.stream()
                .filter(note -> UNTESTED_TOPICS.contains(note.topic()))
                .map(Note::text)
                .distinct()
                .count();
        if (untestedNotes > 0) {
            String text = Phrases.count(untestedNotes, "note") + " on what was skipped, in the complete report";
            shown.add(new Note(Topic.LEFT_OUT, text, Relevance.THIS_RUN));
        }
        return shown;
    }

    /** The names of the components are the JSON keys. */
    private record JsonReport(
            List<String> summary,
            Map<String, Long> counters,
            @Json.OmitNull @Nullable Record exploration,
            @Json.OmitNull @Nullable Record coverage) {}

    /**
     * Words the last line of a {@link KernelReport} after its verdict, such as {@code no new failure in 900
     * transitions}.
     */
    private static final class KernelConclusion {
        private static final int FAILURES_NAMED = 2;

        private KernelConclusion() {}

        static String of(KernelReport report) {
            boolean hasPassed = report.verdict() == Verdict.PASS;
            List<String> parts = new ArrayList<>(List.of(reasonForVerdict(report)));
            CoverageReport coverage = report.coverage();
            if (hasPassed && coverage != null && !coverage.lines().isEmpty()) {
                parts.add(coverage.linesRan());
            }
            List<TestResult> changes = report.behaviourChanges();
            if (changes != null && !changes.isEmpty()) {
                parts.add(Phrases.count(changes.size(), "behaviour change"));
            } else if (changes != null && hasPassed) {
                parts.add("no behaviour change");
            }
            parts.addAll(report.caveats());
            return String.join("; ", parts);
        }

        private static String reasonForVerdict(KernelReport report) {
            List<String> titles = report.tests().stream()
                    .filter(TestResult::isNewFailure)
                    .map(TestResult::title)
                    .distinct()
                    .toList();
            if (!titles.isEmpty()) {
                String firstTitles = Phrases.first(FAILURES_NAMED, titles);
                return "found " + Phrases.count(titles.size(), "new failure") + ": " + firstTitles;
            }
            if (report.verdict() == Verdict.PASS) {
                return report.passMessage();
            }
            return report.tests().stream()
                    .filter(TestResult::isInconclusive)
                    .map(TestResult::message)
                    .findFirst()
                    .orElse("no test ran");
        }
    }
}
