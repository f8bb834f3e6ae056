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
 * All that a command on a kernel has found, for the terminal, the report file, JSON and HTML. The worst comes first.
 * The terminal may leave out whole statements, and then counts them; no statement is cut.
 *
 * @param patch the title of the series; empty without one
 * @param tests they alone decide the verdict
 * @param compared those of the tests that are behaviour changes and do not fail; null if nothing was compared
 * @param caveats what the verdict's line names although it does not fail the run, such as {@code 2 new warnings}
 * @param coverage null without a series
 * @param search null if there was none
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
    private static final int LABEL_WIDTH = 10;
    /** The rest of 78 columns, or one longer word. */
    private static final Pattern LINE = Pattern.compile("\\S.{0,67}(?= |$)|\\S+");

    private static final int NOTES_SHOWN = 5;
    private static final int CHANGES_SHOWN = 3;

    /** The rows that say what a run has not tested. */
    private static final Set<Topic> GAPS =
            Set.of(Topic.UNTESTED, Topic.SKIPPED, Topic.UNCOUNTED, Topic.LAYOUT, Topic.LEFT_OUT);

    /** Decides where a note is shown. The complete report and JSON have every note. */
    public enum Relevance {
        THIS_RUN,
        /** A bug of the base, or a limit that does not depend on the patch. */
        BACKGROUND,
        /** Never on the terminal's summary. */
        DETAIL
    }

    /** One statement about the run. */
    public record Note(Topic topic, String text, Relevance relevance) {
        boolean brief() {
            return relevance != Relevance.DETAIL;
        }
    }

    /** A search: how much it has tested, and its parts of the JSON and the HTML report. */
    public record Searched(String extent, Supplier<Record> json, Supplier<Record> matrix) {}

    /** The same report with more notes, and more details in its tests. {@code explain} must keep each verdict. */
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

    /** Writes the complete report to {@code --out}. The terminal gets it too if {@code verbose}, or if that fails. */
    public RunResult written(RunContext context, boolean verbose) {
        Path file = context.out().resolve(TreeFiles.REPORT);
        boolean written = context.tryWrite(() -> Output.write(file, text()));
        List<String> lines = new ArrayList<>(verbose || !written ? complete() : forTerminal());
        if (written) {
            lines.add("complete report: " + file);
        }
        return rendered(lines);
    }

    /** How much was tested tells what a PASS is worth. Below a FAIL, it would only push the bug off the screen. */
    private List<String> forTerminal() {
        if (verdict() == Verdict.PASS && !patch.isEmpty()) {
            return withNotes(notes.stream()
                            .filter(note -> note.relevance() == Relevance.THIS_RUN)
                            .toList())
                    .lines(true, changes());
        }
        if (tests.stream().noneMatch(TestResult::isNewFailure)) {
            return lines(true, changes());
        }
        List<Note> kept = new ArrayList<>(notes);
        kept.removeIf(note -> note.topic() == Topic.TESTED || GAPS.contains(note.topic()));
        long gaps = notes.stream()
                .filter(note -> GAPS.contains(note.topic()))
                .map(Note::text)
                .distinct()
                .count();
        if (gaps > 0) {
            kept.add(new Note(
                    Topic.LEFT_OUT,
                    Phrases.count(gaps, "note") + " on what was skipped, in the complete report",
                    Relevance.THIS_RUN));
        }
        return withNotes(kept).lines(true, changes());
    }

    private KernelReport withNotes(List<Note> kept) {
        return new KernelReport(patch, tests, compared, caveats, coverage, search, kept, counters, passed);
    }

    /** The result of {@code run}, which lists every test and keeps the rest short. */
    public RunResult brief() {
        List<Note> few = notes.stream().filter(Note::brief).toList();
        return new KernelReport(patch, tests, compared, caveats, coverage, null, few, counters, passed).listed();
    }

    /** The result of a command that lists every test, and writes no report file. */
    public RunResult listed() {
        List<String> lines = lines(false, List.of());
        return rendered(lines.subList(row(Topic.OUTPUT, false).size(), lines.size()));
    }

    private RunResult rendered(List<String> lines) {
        return new RunResult(tests, lines, conclusion(), json(), this::html, true);
    }

    private Verdict verdict() {
        return new RunResult(tests, List.of()).verdict();
    }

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
                : doubts().map(TestResult::message).findFirst().orElse("no test ran");
    }

    private List<TestResult> changes() {
        return Objects.requireNonNullElse(compared, List.of());
    }

    private Stream<TestResult> doubts() {
        return tests.stream().filter(TestResult::isInconclusive);
    }

    private List<TestResult> problems() {
        return Stream.concat(tests.stream().filter(TestResult::isNewFailure), doubts())
                .toList();
    }

    private String text() {
        List<String> lines = new ArrayList<>(List.of(Output.oneLine(verdict() + ": " + conclusion()), ""));
        for (TestResult test : problems()) {
            lines.addAll(RunReport.lines(test, Colours.PLAIN));
            lines.add("");
        }
        lines.addAll(complete());
        return String.join("\n", lines) + "\n";
    }

    private List<String> complete() {
        List<String> lines = lines(false, changes());
        if (!counters.isEmpty()) {
            lines.add("counters");
        }
        counters.forEach((name, count) -> lines.add(String.format(Locale.ROOT, "%,12d  %s", count, name)));
        return lines;
    }

    private List<String> lines(boolean brief, List<TestResult> changes) {
        List<String> lines = new ArrayList<>();
        for (Topic topic : Topic.values()) {
            lines.addAll(topic == Topic.CHANGED ? changed(changes, brief) : row(topic, brief));
        }
        return lines;
    }

    private static List<String> changed(List<TestResult> changes, boolean brief) {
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
        lines.addAll(more(Topic.CHANGED.label(), changes.size() - shown));
        return lines;
    }

    private List<String> row(Topic topic, boolean brief) {
        List<String> texts = notes.stream()
                .filter(note -> note.topic() == topic && (note.brief() || !brief))
                .map(Note::text)
                .distinct()
                .flatMap(text -> topic == Topic.TRIAGE ? text.lines() : Stream.of(text))
                .toList();
        if (topic == Topic.OUTPUT) {
            return texts.stream().flatMap(String::lines).toList();
        }
        if (topic == Topic.FILE) {
            return texts.stream().map(Output::oneLine).toList();
        }
        List<String> lines = new ArrayList<>();
        int shown = brief && topic != Topic.TESTED && texts.size() > NOTES_SHOWN + 1 ? NOTES_SHOWN : texts.size();
        texts.subList(0, shown).forEach(text -> lines.addAll(wrap(lines.isEmpty() ? topic.label() : "", text)));
        lines.addAll(more("", texts.size() - shown));
        return lines;
    }

    private static List<String> more(String label, int count) {
        return count == 0 ? List.of() : wrap(label, "and " + count + " more in the complete report");
    }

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
                lines(false, changes()),
                counters,
                search == null ? null : search.json().get(),
                coverage == null ? null : coverage.json());
    }

    private record Document(
            List<String> summary,
            Map<String, Long> counters,
            @Json.OmitNull @Nullable Record exploration,
            @Json.OmitNull @Nullable Record coverage) {}

    private String html(VerdictLine lastLine) {
        return new PatchPage(
                        patch,
                        lastLine.text(),
                        problems(),
                        RunPage.Section.ofOutcomes(tests),
                        Stream.of(Topic.BASE, Topic.BROKEN, Topic.WARNING, Topic.SERIES, Topic.KERNEL)
                                .flatMap(topic -> row(topic, true).stream())
                                .toList(),
                        changes(),
                        Objects.requireNonNullElse(coverage, CoverageReport.EMPTY),
                        lines(true, List.of()),
                        complete(),
                        search == null ? null : search.matrix().get())
                .html();
    }
}
