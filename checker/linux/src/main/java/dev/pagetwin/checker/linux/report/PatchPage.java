package dev.pagetwin.checker.linux.report;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.report.RunReport;
import dev.pagetwin.checker.common.report.Templates;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.linux.coverage.ChangedLine;
import dev.pagetwin.checker.linux.coverage.ChangedLine.Status;
import dev.pagetwin.checker.linux.coverage.CoverageReport;
import dev.pagetwin.checker.linux.coverage.HunkCoverage;
import dev.pagetwin.checker.linux.patch.Series;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The HTML report of a run on a kernel: the verdict, the failures and the annotated diff. The rest is folded.
 *
 * @param problems the tests that have failed or are inconclusive
 * @param header the few lines that precede the diff
 * @param coverage it has no hunks if there is no series
 * @param matrix from {@link Matrix}; null if there was no breadth-first search
 */
public record PatchPage(
        String verdict,
        List<TestResult> problems,
        List<String> header,
        List<TestResult> changes,
        CoverageReport coverage,
        List<String> summary,
        List<String> complete,
        @Nullable Record matrix) {
    private static final int CONTEXT = 3;

    private record Test(String name, String text, boolean hasLines, List<String> lines, String page, String file) {}

    private record Hunk(int id, String location, String result, String look, List<Map<String, String>> rows) {}

    /** A self-contained page. It links to the files that {@link RunReport#writeHtml} puts beside it. */
    public String html() {
        Record data = matrix;
        Map<String, Object> model = new HashMap<>();
        model.put("title", verdict);
        model.put("look", problems.isEmpty() ? "ran" : "verdict");
        // One bug fails many replayed files, and only the first has a counterexample of its own.
        model.put(
                "problems",
                problems.stream().filter(this::leads).map(PatchPage::test).toList());
        model.put(
                "others",
                problems.stream()
                        .filter(test -> !leads(test))
                        .map(PatchPage::test)
                        .toList());
        model.put("otherCount", problems.stream().filter(test -> !leads(test)).count());
        model.put("header", header);
        model.put("changes", changes.stream().map(PatchPage::test).toList());
        model.put("changeCount", changes.size());
        model.put("summary", summary);
        model.put("complete", complete);
        model.put("coverage", coverage.hunks().isEmpty() ? "" : coverage.summary());
        model.put("matrix", data == null ? "" : Templates.data(data));
        model.put(
                "hunks",
                IntStream.range(0, coverage.hunks().size())
                        .mapToObj(i -> hunk(i, coverage.hunks().get(i)))
                        .toList());
        return Templates.page(PatchPage.class, "patch", model, data == null ? "" : "matrix.js");
    }

    private boolean leads(TestResult test) {
        return test.counterexample() != null || test.equals(problems.get(0));
    }

    private static Test test(TestResult test) {
        Path file = test.counterexample();
        return new Test(
                test.name(),
                test.verdict() == Verdict.PASS ? test.message() : test.text(),
                !test.detail().isEmpty(),
                test.detail().lines().map(PatchPage::expandTabs).toList(),
                test.html() == null ? "" : RunReport.page(test),
                file == null ? "" : Directories.name(file));
    }

    private static Hunk hunk(int id, HunkCoverage coverage) {
        Series.Hunk hunk = coverage.hunk();
        List<String> before = lines(coverage.file().before());
        List<String> after = lines(coverage.file().after());
        List<Series.Hunk> all = coverage.file().hunks();
        int index = all.indexOf(hunk);
        int first = Math.max(
                hunk.newFirst() - CONTEXT, index == 0 ? 1 : all.get(index - 1).newLast() + 1);
        int last = Math.min(
                hunk.newLast() + CONTEXT,
                index + 1 == all.size() ? after.size() : all.get(index + 1).newFirst() - 1);
        Map<Integer, Status> statuses = new HashMap<>();
        coverage.lines().stream()
                .filter(line -> !line.deleted())
                .forEach(line -> statuses.put(line.number(), line.status()));
        List<Map<String, String>> rows = new ArrayList<>();
        for (int line = first; line < hunk.newFirst(); line++) {
            rows.add(row("context", "", line, " ", after));
        }
        for (int line = hunk.oldFirst(); line <= hunk.oldLast(); line++) {
            rows.add(row("deleted", "", line, "-", before));
        }
        for (int line = hunk.newFirst(); line <= hunk.newLast(); line++) {
            Status status = coverage.deletion() ? null : statuses.get(line);
            rows.add(
                    status == null
                            ? row("added", "", line, "+", after)
                            : row(style(status), status.text(), line, "+", after));
        }
        for (int line = hunk.newLast() + 1; line <= last; line++) {
            rows.add(row("context", "", line, " ", after));
        }
        Optional<Status> worst =
                coverage.lines().stream().map(ChangedLine::status).min(Comparator.naturalOrder());
        String look = worst.map(PatchPage::style).orElse("context");
        return new Hunk(id, coverage.location(), coverage.text(), look, rows);
    }

    private static String style(Status status) {
        return switch (status) {
            case RAN -> "ran";
            case NOT_BUILT, NEVER_RAN -> "untested";
            case FOLDED, EXEMPT -> "context";
        };
    }

    private static Map<String, String> row(String style, String label, int line, String sign, List<String> file) {
        return Map.of(
                "look", style, "text", "%-9s %5d %s%s".formatted(label, line, sign, expandTabs(file.get(line - 1))));
    }

    private static List<String> lines(String bytes) {
        String text = new String(bytes.getBytes(ISO_8859_1), UTF_8).replaceFirst("\n\\z", "");
        return bytes.isEmpty() ? List.of() : List.of(text.split("\n", -1));
    }

    private static String expandTabs(String line) {
        StringBuilder text = new StringBuilder();
        for (char c : line.toCharArray()) {
            text.append(c == '\t' ? " ".repeat(8 - text.length() % 8) : String.valueOf(c));
        }
        return text.toString();
    }
}
