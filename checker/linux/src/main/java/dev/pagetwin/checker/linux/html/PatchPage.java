package dev.pagetwin.checker.linux.html;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.pagetwin.checker.html.Templates;
import dev.pagetwin.checker.kernel.explore.Exploration;
import dev.pagetwin.checker.linux.coverage.ChangedLine;
import dev.pagetwin.checker.linux.coverage.ChangedLine.Status;
import dev.pagetwin.checker.linux.coverage.CoverageReport;
import dev.pagetwin.checker.linux.coverage.HunkCoverage;
import dev.pagetwin.checker.linux.patch.Series;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The HTML report of a run on a kernel: summary, failures, states and calls, and the diff annotated with coverage. */
public final class PatchPage {
    private static final int CONTEXT = 3;

    private PatchPage() {}

    /** A self-contained page. Each failure is a preformatted text. There may be no patch, and no search. */
    public static String html(
            String title,
            List<String> summary,
            List<String> failures,
            CoverageReport coverage,
            @Nullable Exploration search) {
        return Templates.page(
                PatchPage.class,
                "patch",
                Map.of(
                        "title",
                        title,
                        "summary",
                        summary,
                        "failures",
                        failures.stream()
                                .map(text -> Map.of(
                                        "lines",
                                        text.lines().map(PatchPage::expandTabs).toList()))
                                .toList(),
                        "coverage",
                        coverage.hunks().isEmpty() ? "" : coverage.summary(),
                        "matrix",
                        search == null ? "" : Templates.data(Matrix.of(search)),
                        "hunks",
                        IntStream.range(0, coverage.hunks().size())
                                .mapToObj(i -> hunk(i, coverage.hunks().get(i)))
                                .toList()),
                search == null ? "" : "matrix.js");
    }

    private static Map<String, Object> hunk(int id, HunkCoverage coverage) {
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
        coverage.lines().stream().filter(line -> !line.deleted()).forEach(line -> statuses.put(line.number(), line.status()));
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
        return Map.of(
                "id",
                id,
                "location",
                coverage.location(),
                "result",
                coverage.text(),
                "look",
                coverage.lines().stream()
                        .map(ChangedLine::status)
                        .min(Comparator.naturalOrder())
                        .map(PatchPage::style)
                        .orElse("context"),
                "rows",
                rows);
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
        return List.of(new String(bytes.getBytes(ISO_8859_1), UTF_8)
                        .replaceFirst("\n\\z", "")
                        .split("\n", -1))
                .stream()
                .filter(line -> !bytes.isEmpty())
                .toList();
    }

    private static String expandTabs(String line) {
        StringBuilder text = new StringBuilder();
        for (char c : line.toCharArray()) {
            text.append(c == '\t' ? " ".repeat(8 - text.length() % 8) : String.valueOf(c));
        }
        return text.toString();
    }
}
