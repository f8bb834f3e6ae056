package dev.pagetwin.checker.common.report;

import dev.pagetwin.checker.common.result.RunHtml;
import dev.pagetwin.checker.common.result.RunHtml.Section;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The index of {@code --html}, for every command. Its lists come from the run's tests, as the verdict does.
 *
 * @param rows one for each test of {@code result}
 * @param document the data of {@code --json}, which the page embeds
 */
public record RunPage(String command, RunResult result, List<Row> rows, Record document) {
    public static final String FILE = "index.html";

    /** {@code page} and {@code file} are the names of the test's report and counterexample, or empty. */
    public record Row(TestResult test, String page, String file) {
        String pageAddress() {
            return address(page);
        }

        String fileAddress() {
            return address(file);
        }

        private static String address(String name) {
            return URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
        }
    }

    public String html() {
        Map<String, Object> variables = heading(command, result.verdict(), result.lastLine());
        List<Row> failures = rowsWhere(test -> test.verdict() == Verdict.FAIL);
        List<Row> undecided = rowsWhere(TestResult::isInconclusive);
        List<Row> others = rowsWhere(test -> test.verdict() != Verdict.FAIL && !test.isInconclusive());
        variables.put("failures", table(failures));
        variables.put("undecided", table(undecided));
        variables.put("others", table(others));
        variables.put(
                "otherCounts", new RunResult(others.stream().map(Row::test).toList(), List.of()).tally());
        // A search has a test for each of hundreds of presets, which would bury its statistics.
        variables.put("showsOthers", !(result.html() instanceof RunHtml.Statistics) || hasReport(others));

        List<Section> sections = new ArrayList<>(Section.ofOutcomes(result.tests()));
        variables.put("notes", result.summary());
        if (result.html() instanceof RunHtml.Statistics statistics) {
            variables.put("notes", statistics.notes());
            sections.addAll(statistics.sections().get());
        }
        variables.put("sections", SectionVariables.of(sections));
        variables.put("data", Templates.jsonForScript(document));
        return Templates.page(RunPage.class, "run", variables, /* script= */ "");
    }

    /** The report of a test that has no run to step through, such as a failure of {@code memory}. */
    static String textReport(Row row) {
        TestResult test = row.test();
        Map<String, Object> variables = heading(test.name(), test.verdict(), test.text());
        variables.put("row", row);
        variables.put("lines", test.detail().lines().toList());
        return Templates.page(RunPage.class, "test", variables, /* script= */ "");
    }

    private static Map<String, Object> heading(String subject, Verdict verdict, String line) {
        Map<String, Object> variables = new HashMap<>();
        variables.put("title", "pagetwin " + subject + ": " + verdict);
        variables.put("subject", subject);
        variables.put("verdict", line);
        variables.put("passed", verdict == Verdict.PASS);
        variables.put("failed", verdict == Verdict.FAIL);
        return variables;
    }

    /** Known failures come last. */
    private List<Row> rowsWhere(Predicate<TestResult> condition) {
        return rows.stream()
                .filter(row -> condition.test(row.test()))
                .sorted(Comparator.comparing(row -> row.test().isKnownFailure()))
                .toList();
    }

    private static boolean hasReport(List<Row> rows) {
        return rows.stream().anyMatch(row -> !row.page().isEmpty());
    }

    /** False for no rows, so that the template leaves the table out. */
    private static Object table(List<Row> rows) {
        boolean hasFiles = rows.stream().anyMatch(row -> !row.file().isEmpty());
        return rows.isEmpty() ? false : Map.of("rows", rows, "hasFiles", hasFiles);
    }
}
