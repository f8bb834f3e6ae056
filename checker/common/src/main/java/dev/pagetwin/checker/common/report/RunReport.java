package dev.pagetwin.checker.common.report;

import dev.pagetwin.checker.common.result.OutcomeRows;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunHtml;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Wrap;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Formats the result of a run as text, JSON or HTML. */
public record RunReport(String command, RunResult result) {
    /** The limit for each list in the short report, since one bug usually fails many tests in the same way. */
    private static final int MAX_TESTS_SHOWN = 3;

    private static final Pattern LINK = Pattern.compile("(?<=href=\")[^\"]+");

    public List<String> longText(Colours colours, boolean quiet) {
        List<String> lines = new ArrayList<>();
        for (TestResult test : result.tests()) {
            if (!quiet || test.isNewFailure()) {
                lines.addAll(testLines(test, colours));
            }
        }
        if (!quiet) {
            lines.addAll(whatWasTested());
        }
        return lines;
    }

    public List<String> shortText(Colours colours) {
        List<String> lines = new ArrayList<>();
        addNewFailures(lines, colours);
        if (result.verdict() == Verdict.INCONCLUSIVE) {
            result.tests().stream()
                    .filter(test -> test.isInconclusive() && !test.detail().isEmpty())
                    .limit(MAX_TESTS_SHOWN)
                    .forEach(test -> addParagraph(lines, testLines(test, colours)));
        }
        addParagraph(lines, whatWasTested());
        return List.copyOf(lines);
    }

    private List<String> whatWasTested() {
        return result.summary();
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
            if (hasCounterexample || withoutCounterexample <= MAX_TESTS_SHOWN) {
                addParagraph(lines, testLines(test, colours));
            }
        }
        int omitted = withoutCounterexample - MAX_TESTS_SHOWN;
        if (omitted > 0) {
            String whereToLook =
                    result.hasCompleteReport() ? " in the complete report" : "; --json lists every failure";
            addParagraph(lines, List.of("and " + omitted + " more" + whereToLook));
        }
    }

    private static void addParagraph(List<String> lines, List<String> paragraph) {
        if (!paragraph.isEmpty()) {
            lines.addAll(paragraph);
            lines.add("");
        }
    }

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

    public void writeHtml(Path directory, RunContext context) {
        // The page of a kernel has the text of each failure itself.
        boolean writesTextReports = !(result.html() instanceof RunHtml.KernelPage);
        ReportDirectory files = new ReportDirectory(directory, command, writesTextReports, context);
        List<RunPage.Row> rows = result.tests().stream().map(files::write).toList();
        context.tryWrite(() -> Output.writeOwn(directory.resolve(RunPage.FILE), indexHtml(rows)));
    }

    public static String pageFileName(TestResult test) {
        return ReportDirectory.usualPageName(test);
    }

    /** The index alone, without links to other files. */
    public String indexHtml() {
        return indexHtml(result.tests().stream()
                .map(test -> new RunPage.Row(test, /* page= */ "", /* file= */ ""))
                .toList());
    }

    private String indexHtml(List<RunPage.Row> rows) {
        if (result.html() instanceof RunHtml.KernelPage page) {
            return withActualNames(page.renderer().apply(result.verdictLine()), rows);
        }
        return new RunPage(command, result, rows, json()).html();
    }

    /** The page of a kernel links to the usual name of each file, which a file of the user's may have. */
    private static String withActualNames(String html, List<RunPage.Row> rows) {
        Map<String, String> actualNames = new HashMap<>();
        for (RunPage.Row row : rows) {
            if (!row.page().isEmpty()) {
                actualNames.put(pageFileName(row.test()), row.page());
            }
            if (row.test().counterexample() instanceof Path file && !row.file().isEmpty()) {
                actualNames.put(String.valueOf(file.getFileName()), row.file());
            }
        }
        return LINK.matcher(html)
                .replaceAll(link -> Matcher.quoteReplacement(actualNames.getOrDefault(link.group(), link.group())));
    }

    /** {@code because} is the last line of the text report. {@code summary} is null if {@code target} is present. */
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
            boolean includesDetail =
                    test.verdict() != Verdict.FAIL && !test.detail().isEmpty();
            return new TestJson(
                    test.name(),
                    Output.lowerCaseName(test.verdict()),
                    test.message(),
                    test.outcomes(),
                    includesDetail ? test.detail() : null,
                    test.verdict() == Verdict.FAIL ? FailureJson.of(test) : null);
        }
    }

    /** The members that only a failed test has. {@code counterexample} is null if no file was written. */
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
}
