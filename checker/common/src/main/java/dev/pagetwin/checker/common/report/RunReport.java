package dev.pagetwin.checker.common.report;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.OutcomeRows;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.result.VerdictLine;
import dev.pagetwin.checker.common.text.Wrap;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Formats the result of a run as text, JSON or HTML. A failure is either "known" or "new". A known failure is expected,
 * for instance because the file given to {@code --baseline} lists it. Only a new failure fails the run.
 *
 * @param command the command that ran, such as "check"
 */
public record RunReport(String command, RunResult result) {
    /** How many tests of one sort the short report shows. One bug usually fails many tests in the same way. */
    private static final int FAILURES_SHOWN = 3;

    /** The long text report: every test, and then what was tested. If {@code quiet}, only the new failures. */
    public List<String> listing(Colours colours, boolean quiet) {
        List<String> lines = new ArrayList<>();
        result.tests().stream()
                .filter(test -> !quiet || test.isNewFailure())
                .forEach(test -> lines.addAll(testLines(test, colours)));
        if (!quiet) {
            List<String> whatWasTested = result.summary();
            lines.addAll(whatWasTested);
        }
        return lines;
    }

    /**
     * The short text report, in paragraphs:
     * <ol>
     *   <li>the new failures: all that have a counterexample, and the first few that have no counterexample;
     *   <li>if the run is inconclusive, the first few inconclusive tests that have details;
     *   <li>what was tested.
     * </ol>
     */
    public List<String> summary(Colours colours) {
        List<String> lines = new ArrayList<>();
        addNewFailures(lines, colours);
        if (result.verdict() == Verdict.INCONCLUSIVE) {
            result.tests().stream()
                    .filter(test -> test.isInconclusive() && !test.detail().isEmpty())
                    .limit(FAILURES_SHOWN)
                    .forEach(test -> addParagraph(lines, testLines(test, colours)));
        }
        List<String> whatWasTested = result.summary();
        addParagraph(lines, whatWasTested);
        return List.copyOf(lines);
    }

    private void addNewFailures(List<String> lines, Colours colours) {
        int withoutCounterexample = 0;
        for (TestResult test : result.tests()) {
            if (!test.isNewFailure()) {
                continue;
            }
            boolean hasCounterexample = test.counterexample() != null;
            if (!hasCounterexample) {
                withoutCounterexample++;
            }
            if (hasCounterexample || withoutCounterexample <= FAILURES_SHOWN) {
                addParagraph(lines, testLines(test, colours));
            }
        }
        int omitted = withoutCounterexample - FAILURES_SHOWN;
        if (omitted > 0) {
            String whereToLook =
                    result.hasCompleteReport() ? " in the complete report" : "; --json lists every failure";
            addParagraph(lines, List.of("and " + omitted + " more" + whereToLook));
        }
    }

    /** Appends a paragraph and a blank line, unless the paragraph is empty. */
    private static void addParagraph(List<String> lines, List<String> paragraph) {
        if (!paragraph.isEmpty()) {
            lines.addAll(paragraph);
            lines.add("");
        }
    }

    /** Formats one test: its name, its verdict and message, its details, and the path of its counterexample. */
    public static List<String> testLines(TestResult test, Colours colours) {
        List<String> lines = new ArrayList<>();
        lines.add(Output.oneLine(test.name()) + ":");
        Wrap.words("  ", Output.oneLine(test.text())).forEach(line -> lines.add(colours.verdict(test.verdict(), line)));
        test.detail().lines().forEach(lines::add);
        if (test.counterexample() != null) {
            lines.add("written to " + test.counterexample());
        }
        return lines;
    }

    /** The JSON report, as a record whose components are the JSON members. */
    public Record json() {
        Record extraMembers = result.json();
        return new Document(
                command,
                Output.lowerCaseName(result.verdict()),
                result.lastLine(),
                result.tests().stream().map(TestJson::of).toList(),
                extraMembers == null ? result.summary() : null,
                extraMembers);
    }

    /**
     * The top-level JSON object.
     *
     * @param because the last line of the text report
     * @param summary the lines that say what was tested; null if {@code target} is present
     * @param target extra members that depend on the kind of code under test, such as a Java class or a kernel
     */
    private record Document(
            String command,
            String verdict,
            String because,
            List<TestJson> tests,
            @Json.OmitNull @Nullable List<String> summary,
            @Json.Inline @Nullable Record target) {}

    private record TestJson(
            String name,
            String verdict,
            String message,
            @Json.OmitNull @Nullable OutcomeRows outcomes,
            @Json.OmitNull @Nullable String detail,
            @Json.Inline @Nullable FailureJson failure) {
        static TestJson of(TestResult test) {
            // For a failure, FailureJson holds the detail instead.
            boolean includesDetail = test.verdict() != Verdict.FAIL && !test.detail().isEmpty();
            return new TestJson(
                    test.name(),
                    Output.lowerCaseName(test.verdict()),
                    test.message(),
                    test.outcomes(),
                    includesDetail ? test.detail() : null,
                    test.verdict() == Verdict.FAIL ? FailureJson.of(test) : null);
        }
    }

    /**
     * The JSON members that only a failed test has.
     *
     * @param signature a text that identifies the failure across runs
     * @param counterexample the name of the counterexample's file, or null if no file was written
     */
    private record FailureJson(
            String signature,
            boolean known,
            String detail,
            @Nullable String counterexample) {
        static FailureJson of(TestResult test) {
            Path file = test.counterexample();
            return new FailureJson(
                    test.signature(),
                    test.isKnownFailure(),
                    test.detail(),
                    file == null ? null : String.valueOf(file.getFileName()));
        }
    }

    /** Writes {@code index.html} to the directory, and also each test's HTML page and counterexample, if any. */
    public void writeHtml(Path directory, RunContext context) {
        for (TestResult test : result.tests()) {
            Supplier<String> html = test.html();
            Path file = test.counterexample();
            if (html != null) {
                context.tryWrite(() -> Output.write(directory.resolve(pageFileName(test)), html.get()));
            }
            if (file != null) {
                context.tryWrite(() -> copy(file, directory));
            }
        }
        context.tryWrite(() -> Output.write(directory.resolve(RunPage.FILE), indexHtml()));
    }

    private static void copy(Path file, Path directory) {
        try {
            Output.write(directory.resolve(String.valueOf(file.getFileName())), Files.readString(file));
        } catch (IOException e) {
            throw new BadInput(file + ": cannot be read, " + Output.reason(e));
        }
    }

    /** The name of the file with a test's own HTML report. */
    public static String pageFileName(TestResult test) {
        return test.name().replaceAll("[^\\w.@-]", "-") + ".html";
    }

    /** The HTML of {@code index.html}. The default is a table of the tests, but a result may bring its own renderer. */
    private String indexHtml() {
        Function<VerdictLine, String> customRenderer = result.html();
        if (customRenderer != null) {
            return customRenderer.apply(result.verdictLine());
        }
        List<List<String>> rows = result.tests().stream()
                .map(test -> List.of(
                        test.name(), test.text(), test.html() == null ? test.detail() : "see " + pageFileName(test)))
                .toList();
        List<RunPage.Section> sections = new ArrayList<>(RunPage.Section.ofOutcomes(result.tests()));
        sections.add(new RunPage.Section(
                "Tests", /* note= */ "", /* plot= */ "", List.of("test", "result", "detail"), rows));
        return new RunPage(command, result.verdictLine(), result.summary(), /* found= */ List.of(), sections, json())
                .html();
    }
}
