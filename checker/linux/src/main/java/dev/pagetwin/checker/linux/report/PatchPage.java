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
 * @param coverage has no hunks if there is no series
 * @param matrix from {@link Matrix}; null if there was no search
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
    /** The unchanged lines that are shown on either side of a hunk. */
    private static final int CONTEXT = 3;

    private static final int TAB_WIDTH = 8;

    // The parts of patch.mustache. A look is a CSS class.
    private record DiffRow(String look, String text) {}

    private record Test(String name, String text, boolean hasLines, List<String> lines, String page, String file) {}

    private record Hunk(int id, String location, String result, String look, List<DiffRow> rows) {}

    /** A self-contained page. It links to the files that {@link RunReport#writeHtml} puts beside it. */
    public String html() {
        Record data = matrix;
        Map<String, Object> model = new HashMap<>();
        model.put("title", verdict);
        model.put("look", problems.isEmpty() ? "ran" : "verdict");
        model.put(
                "problems",
                problems.stream().filter(this::isUnfolded).map(PatchPage::test).toList());
        List<Test> folded = problems.stream()
                .filter(test -> !isUnfolded(test))
                .map(PatchPage::test)
                .toList();
        model.put("others", folded);
        model.put("otherCount", folded.size());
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

    /** Whether a problem is shown in full. One bug fails many replayed files, and only the first has a counterexample of its own. */
    private boolean isUnfolded(TestResult test) {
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
        Optional<Status> worst =
                coverage.lines().stream().map(ChangedLine::status).min(Comparator.naturalOrder());
        String look = worst.map(PatchPage::style).orElse("context");
        return new Hunk(id, coverage.location(), coverage.text(), look, diff(coverage));
    }

    /** The lines of a hunk. Its context ends at the neighbouring hunks. */
    private static List<DiffRow> diff(HunkCoverage coverage) {
        Series.Hunk hunk = coverage.hunk();
        List<String> before = lines(coverage.file().before());
        List<String> after = lines(coverage.file().after());
        List<Series.Hunk> fileHunks = coverage.file().hunks();
        int index = fileHunks.indexOf(hunk);
        int firstUnchanged = index == 0 ? 1 : fileHunks.get(index - 1).newLast() + 1;
        int lastUnchanged = index + 1 == fileHunks.size()
                ? after.size()
                : fileHunks.get(index + 1).newFirst() - 1;

        List<DiffRow> rows = new ArrayList<>();
        for (int line = Math.max(hunk.newFirst() - CONTEXT, firstUnchanged); line < hunk.newFirst(); line++) {
            rows.add(row("context", "", line, " ", after));
        }
        for (int line = hunk.oldFirst(); line <= hunk.oldLast(); line++) {
            rows.add(row("deleted", "", line, "-", before));
        }
        for (int line = hunk.newFirst(); line <= hunk.newLast(); line++) {
            rows.add(addedRow(coverage, line, after));
        }
        for (int line = hunk.newLast() + 1; line <= Math.min(hunk.newLast() + CONTEXT, lastUnchanged); line++) {
            rows.add(row("context", "", line, " ", after));
        }
        return rows;
    }

    private static DiffRow addedRow(HunkCoverage coverage, int number, List<String> file) {
        for (ChangedLine line : coverage.lines()) {
            if (line.number() == number && !line.deleted() && !coverage.deletion()) {
                return row(style(line.status()), line.status().text(), number, "+", file);
            }
        }
        return row("added", "", number, "+", file);
    }

    private static String style(Status status) {
        return switch (status) {
            case RAN -> "ran";
            case NOT_BUILT, NEVER_RAN -> "untested";
            case FOLDED, EXEMPT -> "context";
        };
    }

    private static DiffRow row(String style, String label, int line, String sign, List<String> file) {
        return new DiffRow(style, "%-9s %5d %s%s".formatted(label, line, sign, expandTabs(file.get(line - 1))));
    }

    /** Decodes a file that has one character for each byte as UTF-8, and splits it. */
    private static List<String> lines(String bytes) {
        String text = new String(bytes.getBytes(ISO_8859_1), UTF_8).replaceFirst("\n\\z", "");
        return bytes.isEmpty() ? List.of() : List.of(text.split("\n", -1));
    }

    private static String expandTabs(String line) {
        StringBuilder text = new StringBuilder();
        for (char c : line.toCharArray()) {
            text.append(c == '\t' ? " ".repeat(TAB_WIDTH - text.length() % TAB_WIDTH) : String.valueOf(c));
        }
        return text.toString();
    }
}
