package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.report.RunPage;
import dev.pagetwin.checker.common.report.RunReport;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunContext;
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
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The finished report of a command on a kernel, and its rendering as text, JSON and HTML. {@link KernelSummary}
 * collects its contents during the run.
 *
 * <p>The text is a list of {@link Note}s in rows, one row for each {@link Topic}, with the topic as a label at the
 * left. It has two lengths. The <em>complete</em> form has every note, and goes to the report file and to JSON. The
 * <em>brief</em> form is for the terminal: it leaves out minor notes, and ends a long row with "and 3 more". A note is
 * never cut.
 *
 * <p>A "behaviour change" is a difference from the base (the kernel without the patch) that the specification allows.
 * The patch under test may be a <em>series</em> of patches. A failure is <em>new</em> unless it is a known bug.
 * <em>Triage</em> is the stage that decides this.
 *
 * <p>A command ends with one of three methods: {@link #written} if it writes a report file, and otherwise
 * {@link #listed} or {@link #brief}.
 * @param patch the title of the series; empty without one
 * @param tests the results, which alone decide the verdict
 * @param compared the behaviour changes that do not fail the run. They are also in {@code tests}. Null if nothing was
 *     compared with the base
 * @param caveats remarks for the verdict's line that do not fail the run, such as {@code 2 new warnings}
 * @param coverage which changed lines have run; null without a series
 * @param search the description of the search for failures; null if the command made no search
 * @param counters the statistics that end the complete report, by their labels
 * @param passed what a PASS says, such as {@code no new failure}
 */
public record KernelReport(
        String patch,
        List<TestResult> tests,
        @Nullable List<TestResult> compared,
        List<String> caveats,
        @Nullable CoverageReport coverage,
        @Nullable Searched search,
        List<Note> notes,
        Map<String, Long> counters,
        String passed) {
    /** The columns at the left that are reserved for the topic's label. */
    private static final int LABEL_WIDTH = 10;

    /**
     * Matches one line of wrapped text. The first alternative takes up to 68 characters, and ends before a space or at
     * the end of the text. The second alternative takes a single word that is longer than that. With the label, a line
     * has 78 columns.
     */
    private static final Pattern LINE = Pattern.compile("\\S.{0,67}(?= |$)|\\S+");

    /** The number of notes that a long row keeps in the brief form. */
    private static final int NOTES_SHOWN = 5;

    /** The most behaviour changes that the brief form shows. */
    private static final int CHANGES_SHOWN = 3;

    /** The rows that say what a run has not tested. */
    private static final Set<Topic> UNTESTED_TOPICS =
            Set.of(Topic.UNTESTED, Topic.SKIPPED, Topic.UNCOUNTED, Topic.LAYOUT, Topic.LEFT_OUT);

    /** Decides where a note is shown. The complete report and JSON have every note. */
    public enum Relevance {
        /** Specific to this run, and shown everywhere. */
        THIS_RUN,

        /**
         * A bug of the base, or a limit that does not depend on the patch. The terminal omits it if a series passes.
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
     * The description of a search.
     *
     * @param extent how much it has tested, such as {@code 900 transitions, 80 schedules}
     * @param json makes its part of the JSON report
     * @param matrix makes the data of its tables in the HTML report
     */
    public record Searched(String extent, Supplier<Record> json, Supplier<Record> matrix) {}

    /**
     * Returns a copy with further notes, in which {@code explain} has added details to each test result.
     * {@code explain} must not change a verdict.
     */
    public KernelReport explained(UnaryOperator<TestResult> explain, List<Note> more) {
        return new KernelReport(
                patch,
                tests.stream().map(explain).toList(),
                compared == null ? null : changes().stream().map(explain).toList(),
                caveats,
                coverage,
                search,
                Stream.concat(notes.stream(), more.stream()).toList(),
                counters,
                passed);
    }

    /**
     * Writes the complete report to {@code --out}, and returns the result for the terminal. The terminal gets the brief
     * form, unless {@code verbose} is set or the file cannot be written.
     */
    public RunResult written(RunContext context, boolean verbose) {
        Path file = context.out().resolve(TreeFiles.REPORT);
        boolean isFileWritten = context.tryWrite(() -> Output.write(file, fileText()));
        List<String> lines = new ArrayList<>(verbose || !isFileWritten ? completeLines() : forTerminal());
        if (isFileWritten) {
            lines.add("complete report: " + file);
        }
        return toResult(lines);
    }

    /**
     * The brief form, trimmed to suit the verdict. The notes on what was and was not tested tell what a PASS is worth.
     * After a FAIL these notes would only push the bug off the screen. So they are dropped, and one line says how many
     * notes on untested things the complete report has.
     */
    private List<String> forTerminal() {
        if (verdict() == Verdict.PASS && !patch.isEmpty()) {
            // A series has passed. Leave out the background notes, which would be the same for any patch.
            List<Note> specific = notes.stream()
                    .filter(note -> note.relevance() == Relevance.THIS_RUN)
                    .toList();
            return withNotes(specific).briefLines();
        }
        // A PASS without a series, or a run without a clear verdict, keeps its notes.
        if (tests.stream().noneMatch(TestResult::isNewFailure)) {
            return briefLines();
        }
        // There is a new failure.
        List<Note> kept = new ArrayList<>(notes);
        kept.removeIf(note -> note.topic() == Topic.TESTED || UNTESTED_TOPICS.contains(note.topic()));
        long untestedNotes = notes.stream()
                .filter(note -> UNTESTED_TOPICS.contains(note.topic()))
                .map(Note::text)
                .distinct()
                .count();
        if (untestedNotes > 0) {
            kept.add(new Note(
                    Topic.LEFT_OUT,
                    Phrases.count(untestedNotes, "note") + " on what was skipped, in the complete report",
                    Relevance.THIS_RUN));
        }
        return withNotes(kept).briefLines();
    }

    private KernelReport withNotes(List<Note> kept) {
        return new KernelReport(patch, tests, compared, caveats, coverage, search, kept, counters, passed);
    }

    /**
     * Returns the result of {@code linux run}. It is like {@link #listed}, but has no search, and no notes of relevance
     * {@link Relevance#DETAIL}. Despite the name, long rows are not shortened.
     */
    public RunResult brief() {
        List<Note> majorNotes = notes.stream().filter(Note::isInBriefForm).toList();
        return new KernelReport(
                        patch, tests, compared, caveats, coverage, /* search= */ null, majorNotes, counters, passed)
                .listed();
    }

    /**
     * Returns the result of a command that prints the result of every test itself, and writes no report file. The row
     * of behaviour changes is left empty.
     */
    public RunResult listed() {
        List<String> lines = lines(/* brief= */ false, /* changes= */ List.of());
        // Drop the first row, Topic.OUTPUT. That row has the details of the user's tests, which this command prints
        // anyway.
        int outputLines = row(Topic.OUTPUT, /* brief= */ false).size();
        return toResult(lines.subList(outputLines, lines.size()));
    }

    /** The result of the command, with these lines as its summary. */
    private RunResult toResult(List<String> lines) {
        return new RunResult(tests, lines, conclusion(), json(), this::html, /* hasCompleteReport= */ true);
    }

    private Verdict verdict() {
        return new RunResult(tests, List.of()).verdict();
    }

    /**
     * The last line of the report, without the verdict that starts the line. An example is
     * {@code no new failure in 900 transitions; no behaviour change}.
     */
    private String conclusion() {
        List<String> parts = new ArrayList<>(List.of(reason()));
        if (verdict() == Verdict.PASS && coverage != null && !coverage.lines().isEmpty()) {
            parts.add(coverage.linesRan());
        }
        if (!changes().isEmpty()) {
            parts.add(Phrases.count(changes().size(), "behaviour change"));
        } else if (verdict() == Verdict.PASS && compared != null) {
            parts.add("no behaviour change");
        }
        parts.addAll(caveats);
        return String.join("; ", parts);
    }

    /**
     * The main reason for the verdict: the titles of the first two new failures, or the message of a PASS, or else the
     * message of the first inconclusive test.
     */
    private String reason() {
        List<String> titles = tests.stream()
                .filter(TestResult::isNewFailure)
                .map(TestResult::title)
                .distinct()
                .toList();
        if (!titles.isEmpty()) {
            return "found " + Phrases.count(titles.size(), "new failure") + ": " + Phrases.first(2, titles);
        }
        return verdict() == Verdict.PASS
                ? passed
                : inconclusiveTests().map(TestResult::message).findFirst().orElse("no test ran");
    }

    /** The behaviour changes; empty if nothing was compared with the base. */
    private List<TestResult> changes() {
        return Objects.requireNonNullElse(compared, List.of());
    }

    private Stream<TestResult> inconclusiveTests() {
        return tests.stream().filter(TestResult::isInconclusive);
    }

    /** The new failures, and then the inconclusive results. */
    private List<TestResult> problems() {
        return Stream.concat(tests.stream().filter(TestResult::isNewFailure), inconclusiveTests())
                .toList();
    }

    /** The contents of the report file. */
    private String fileText() {
        List<String> lines = new ArrayList<>(List.of(Output.oneLine(verdict() + ": " + conclusion()), ""));
        for (TestResult test : problems()) {
            lines.addAll(RunReport.lines(test, Colours.PLAIN));
            lines.add("");
        }
        lines.addAll(completeLines());
        return String.join("\n", lines) + "\n";
    }

    /** The complete form of the text, with the counters. */
    private List<String> completeLines() {
        List<String> lines = lines(/* brief= */ false, changes());
        if (!counters.isEmpty()) {
            lines.add("counters");
        }
        counters.forEach((name, count) -> lines.add(String.format(Locale.ROOT, "%,12d  %s", count, name)));
        return lines;
    }

    /**
     * Returns all rows, in the order of their topics. The row {@code CHANGED} is made from {@code changes} and not from
     * notes, so a caller can leave that row out by passing an empty list.
     */
    private List<String> lines(boolean brief, List<TestResult> changes) {
        List<String> lines = new ArrayList<>();
        for (Topic topic : Topic.values()) {
            lines.addAll(topic == Topic.CHANGED ? changeRow(changes, brief) : row(topic, brief));
        }
        return lines;
    }

    /** The row of the behaviour changes, each with its example program and its file. */
    private static List<String> changeRow(List<TestResult> changes, boolean brief) {
        List<String> lines = new ArrayList<>();
        int shown = brief ? Math.min(CHANGES_SHOWN, changes.size()) : changes.size();
        for (TestResult change : changes.subList(0, shown)) {
            lines.addAll(wrap(Topic.CHANGED.label(), change.message()));
            change.detail().lines().forEach(lines::add);
            Path file = change.counterexample();
            if (file != null) {
                lines.add("  written to " + file);
            }
        }
        lines.addAll(omittedLine(Topic.CHANGED.label(), changes.size() - shown));
        return lines;
    }

    /**
     * Returns the lines of one topic. Two topics have no label and are not wrapped: {@code OUTPUT}, with the details of
     * the user's tests, and {@code FILE}, with paths.
     */
    private List<String> row(Topic topic, boolean brief) {
        List<String> texts = notes.stream()
                .filter(note -> note.topic() == topic && (!brief || note.isInBriefForm()))
                .map(Note::text)
                .distinct()
                // A note of triage may have several lines, and each line counts as a note of its own.
                .flatMap(text -> topic == Topic.TRIAGE ? text.lines() : Stream.of(text))
                .toList();
        if (topic == Topic.OUTPUT) {
            return texts.stream().flatMap(String::lines).toList();
        }
        if (topic == Topic.FILE) {
            return texts.stream().map(Output::oneLine).toList();
        }
        List<String> lines = new ArrayList<>();
        // Replacing a single note by "and 1 more" would save nothing. The row of what was tested is never shortened.
        boolean abridges = brief && topic != Topic.TESTED && texts.size() > NOTES_SHOWN + 1;
        int shown = abridges ? NOTES_SHOWN : texts.size();
        for (String text : texts.subList(0, shown)) {
            String label = lines.isEmpty() ? topic.label() : "";
            lines.addAll(wrap(label, text));
        }
        lines.addAll(omittedLine(/* label= */ "", texts.size() - shown));
        return lines;
    }

    /** The line that counts what the brief form has left out, if anything. */
    private static List<String> omittedLine(String label, int count) {
        return count == 0 ? List.of() : wrap(label, "and " + count + " more in the complete report");
    }

    /** Wraps a text, and indents it behind the label, which only the first line has. */
    private static List<String> wrap(String label, String text) {
        List<String> lines = new ArrayList<>();
        LINE.matcher(Output.oneLine(text)).results().forEach(line -> {
            String start = lines.isEmpty() ? label : "";
            lines.add(start + " ".repeat(LABEL_WIDTH - start.length()) + line.group());
        });
        return lines;
    }

    private Record json() {
        return new Document(
                lines(/* brief= */ false, changes()),
                counters,
                search == null ? null : search.json().get(),
                coverage == null ? null : coverage.json());
    }

    /** The JSON report. The names of the components are its keys. */
    private record Document(
            List<String> summary,
            Map<String, Long> counters,
            @Json.OmitNull @Nullable Record exploration,
            @Json.OmitNull @Nullable Record coverage) {}

    private String html(VerdictLine lastLine) {
        // The rows that say what was tested, for the top of the page.
        List<String> header = Stream.of(Topic.BASE, Topic.BROKEN, Topic.WARNING, Topic.SERIES, Topic.KERNEL)
                .flatMap(topic -> row(topic, /* brief= */ true).stream())
                .toList();
        // The page shows the behaviour changes in a section of their own, so the brief text leaves them out.
        return new PatchPage(
                        patch,
                        lastLine.text(),
                        problems(),
                        /* tables= */ RunPage.Section.ofOutcomes(tests),
                        header,
                        changes(),
                        Objects.requireNonNullElse(coverage, CoverageReport.EMPTY),
                        lines(/* brief= */ true, /* changes= */ List.of()),
                        completeLines(),
                        search == null ? null : search.matrix().get())
                .html();
    }

    /** The brief form of the text. */
    private List<String> briefLines() {
        return lines(/* brief= */ true, changes());
    }
}
