package dev.pagetwin.checker.linux.report;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.report.RunPage;
import dev.pagetwin.checker.common.report.RunReport;
import dev.pagetwin.checker.common.report.Templates;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine.Status;
import dev.pagetwin.checker.linux.series.coverage.CoverageReport;
import dev.pagetwin.checker.linux.series.coverage.HunkCoverage;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The HTML report of a run on a kernel: the verdict, the failures, and the diff of the patch series, in which each
 * changed line says whether it ran. The rest is in collapsed sections.
 *
 * <p>This record fills a map for the template {@code patch.mustache}, which reads the keys of the map and the
 * components of the private records by name. There, a {@code look} is a CSS class.
 *
 * @param patch the title of the series; empty without one
 * @param verdict the last line of the report
 * @param problems the tests that have failed or are inconclusive
 * @param tables the outcomes of litmus tests
 * @param header the few lines that precede the diff
 * @param changes the behaviour changes: differences from the unpatched kernel that do not fail the run
 * @param coverage has no hunks if there is no series
 * @param summary the brief text of the report
 * @param complete the complete text of the report
 * @param matrix from {@link Matrix}; null if there was no search
 */
public record PatchPage(
        String patch,
        String verdict,
        List<TestResult> problems,
        List<RunPage.Section> tables,
        List<String> header,
        List<TestResult> changes,
        CoverageReport coverage,
        List<String> summary,
        List<String> complete,
        @Nullable Record matrix) {
    /** The unchanged lines that are shown on either side of a hunk. */
    private static final int CONTEXT = 3;

    private static final int TAB_WIDTH = 8;

    /** A line of the diff. The first line of a hunk has the {@code anchor} that the list of hunks links to. */
    private record DiffRow(String look, String anchor, String text) {}

    /**
     * A test result. {@code page} names its own HTML report and {@code file} its counterexample; either may be empty.
     */
    private record Test(String name, String text, boolean hasLines, List<String> lines, String page, String file) {}

    /** An entry in the list of hunks, with its coverage as {@code result}. */
    private record Hunk(String anchor, String location, String result, String look) {}

    private record FileListing(String path, List<DiffRow> rows) {}

    /** A self-contained page. It links to the files that {@link RunReport#writeHtml} puts beside it. */
    public String html() {
        Record data = matrix;
        Map<String, Object> model = new HashMap<>();
        model.put("title", patch.isEmpty() ? verdict : patch + ": " + verdict);
        model.put("patch", patch);
        model.put("verdict", verdict);
        model.put("look", problems.isEmpty() ? "ran" : "verdict");
        model.put(
                "problems",
                problems.stream()
                        .filter(this::isUnfolded)
                        .map(PatchPage::testEntry)
                        .toList());
        List<Test> folded = problems.stream()
                .filter(test -> !isUnfolded(test))
                .map(PatchPage::testEntry)
                .toList();
        model.put("others", folded);
        model.put("otherCount", folded.size());
        model.put("header", header);
        model.put("sections", RunPage.parts(tables));
        model.put("changes", changes.stream().map(PatchPage::testEntry).toList());
        model.put("changeCount", changes.size());
        model.put("summary", summary);
        model.put("complete", complete);
        model.put("coverage", coverage.hunks().isEmpty() ? "" : coverage.summary());
        model.put("matrix", data == null ? "" : Templates.data(data));
        model.put("hunks", coverage.hunks().stream().map(PatchPage::hunkEntry).toList());
        model.put("files", files());
        return Templates.page(PatchPage.class, "patch", model, data == null ? "" : "matrix.js");
    }

    /**
     * Whether a problem is shown in full. That is so for the first problem, and for each problem that has its own
     * counterexample file. The other problems are collapsed, since one bug often makes many replayed files fail.
     */
    private boolean isUnfolded(TestResult test) {
        return test.counterexample() != null || test.equals(problems.get(0));
    }

    private static Test testEntry(TestResult test) {
        Path file = test.counterexample();
        return new Test(
                test.name(),
                test.verdict() == Verdict.PASS ? test.message() : test.text(),
                !test.detail().isEmpty(),
                test.detail().lines().map(PatchPage::expandTabs).toList(),
                test.html() == null ? "" : RunReport.page(test),
                file == null ? "" : Directories.name(file));
    }

    /** The entry of a hunk, coloured by its least tested line. */
    private static Hunk hunkEntry(HunkCoverage hunk) {
        Optional<Status> worst = hunk.lines().stream().map(ChangedLine::status).min(Comparator.naturalOrder());
        return new Hunk(
                anchor(hunk),
                hunk.location(),
                hunk.text(),
                worst.map(PatchPage::cssClass).orElse("context"));
    }

    private static String anchor(HunkCoverage hunk) {
        return hunk.file().path() + ":" + hunk.hunk().newFirst();
    }

    private List<FileListing> files() {
        Map<String, List<HunkCoverage>> byPath = new LinkedHashMap<>();
        for (HunkCoverage hunk : coverage.hunks()) {
            byPath.computeIfAbsent(hunk.file().path(), unused -> new ArrayList<>())
                    .add(hunk);
        }
        List<FileListing> files = new ArrayList<>();
        byPath.forEach((path, hunks) -> files.add(new FileListing(path, diff(hunks))));
        return files;
    }

    /** The hunks of one file as one listing, with their context. No line comes twice. */
    private static List<DiffRow> diff(List<HunkCoverage> hunks) {
        List<String> before = lines(hunks.get(0).file().before());
        List<String> after = lines(hunks.get(0).file().after());
        List<DiffRow> rows = new ArrayList<>();
        // The number of the next line of the patched file that is not yet listed.
        int nextLine = Math.max(1, hunks.get(0).hunk().newFirst() - CONTEXT);
        for (HunkCoverage coverage : hunks) {
            Series.Hunk hunk = coverage.hunk();
            // Collapse the lines between the contexts of two hunks, unless the marker would replace only a single line.
            int hiddenLines = hunk.newFirst() - nextLine - 2 * CONTEXT;
            if (hiddenLines > 1) {
                rows.addAll(contextRows(nextLine, nextLine + CONTEXT, after));
                rows.add(new DiffRow("gap", /* anchor= */ "", Phrases.count(hiddenLines, "unchanged line")));
                nextLine += CONTEXT + hiddenLines;
            }
            rows.addAll(contextRows(nextLine, hunk.newFirst(), after));
            rows.addAll(changedRows(coverage, before, after));
            nextLine = hunk.newLast() + 1;
        }
        rows.addAll(contextRows(nextLine, Math.min(nextLine + CONTEXT, after.size() + 1), after));
        return rows;
    }

    /** The rows of the unchanged lines from {@code first} up to, but not including, {@code end}. */
    private static List<DiffRow> contextRows(int first, int end, List<String> file) {
        return IntStream.range(first, end)
                .mapToObj(line -> row("context", /* label= */ "", line, " ", file))
                .toList();
    }

    /** The deleted and then the added lines of a hunk. */
    private static List<DiffRow> changedRows(HunkCoverage coverage, List<String> before, List<String> after) {
        Series.Hunk hunk = coverage.hunk();
        List<DiffRow> rows = new ArrayList<>();
        for (int line = hunk.oldFirst(); line <= hunk.oldLast(); line++) {
            rows.add(deletedRow(coverage, line, before));
        }
        for (int line = hunk.newFirst(); line <= hunk.newLast(); line++) {
            rows.add(addedRow(coverage, line, after));
        }
        // In a hunk that only deletes code, a line that is not deleted belongs to the surrounding code.
        boolean measuresSurroundings =
                coverage.onlyDeletes() && coverage.lines().stream().anyMatch(line -> !line.deleted());
        if (measuresSurroundings) {
            // The deleted lines were not measured on the unpatched kernel, so show the coverage of the code around
            // them.
            rows.add(new DiffRow(hunkEntry(coverage).look(), /* anchor= */ "", "^ " + coverage.text()));
        }
        if (!rows.isEmpty()) {
            // The hunk's first row gets the anchor.
            DiffRow first = rows.get(0);
            rows.set(0, new DiffRow(first.look(), anchor(coverage), first.text()));
        }
        return rows;
    }

    private static DiffRow deletedRow(HunkCoverage coverage, int number, List<String> file) {
        for (ChangedLine line : coverage.lines()) {
            if (line.number() == number && line.deleted()) {
                return row("deleted " + cssClass(line.status()), line.status().text(), number, "-", file);
            }
        }
        return row("deleted", /* label= */ "", number, "-", file);
    }

    private static DiffRow addedRow(HunkCoverage coverage, int number, List<String> file) {
        for (ChangedLine line : coverage.lines()) {
            if (line.number() == number && !line.deleted() && !coverage.onlyDeletes()) {
                return row(cssClass(line.status()), line.status().text(), number, "+", file);
            }
        }
        return row("added", /* label= */ "", number, "+", file);
    }

    private static String cssClass(Status status) {
        return switch (status) {
            case RAN -> "ran";
            case NOT_BUILT, NEVER_RAN -> "untested";
            case FOLDED, EXEMPT -> "context";
        };
    }

    /** A line of a file, after its coverage label, its number and its sign in the diff. */
    private static DiffRow row(String style, String label, int line, String sign, List<String> file) {
        return new DiffRow(
                style, /* anchor= */ "", "%-9s %5d %s%s".formatted(label, line, sign, expandTabs(file.get(line - 1))));
    }

    /** Splits a file into lines. Its text has one character for each byte, and is decoded as UTF-8 first. */
    private static List<String> lines(String bytes) {
        String text = new String(bytes.getBytes(ISO_8859_1), UTF_8).replaceFirst("\n\\z", "");
        return bytes.isEmpty() ? List.of() : List.of(text.split("\n", -1));
    }

    private static String expandTabs(String line) {
        StringBuilder text = new StringBuilder();
        for (char c : line.toCharArray()) {
            int toNextTabStop = TAB_WIDTH - text.length() % TAB_WIDTH;
            text.append(c == '\t' ? " ".repeat(toNextTabStop) : String.valueOf(c));
        }
        return text.toString();
    }
}
