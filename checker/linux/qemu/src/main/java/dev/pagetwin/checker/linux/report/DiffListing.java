package dev.pagetwin.checker.linux.report;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine.Status;
import dev.pagetwin.checker.linux.series.coverage.HunkCoverage;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/** Builds the diff of one file for {@link PatchPage}, with the coverage of each changed line. */
final class DiffListing {
    private static final int CONTEXT_LINES = 3;

    private static final int TAB_WIDTH = 8;

    /**
     * The template reads these by name. {@code look} is a CSS class, and only a hunk's first row has an {@code anchor}.
     */
    record DiffRow(String look, String anchor, String text) {}

    private DiffListing() {}

    static List<DiffRow> of(List<HunkCoverage> hunks) {
        List<String> before = lines(hunks.get(0).file().before());
        List<String> after = lines(hunks.get(0).file().after());
        List<DiffRow> rows = new ArrayList<>();
        // The number of the next line of the patched file that is not yet listed.
        int nextLine = Math.max(1, hunks.get(0).hunk().newFirst() - CONTEXT_LINES);
        for (HunkCoverage coverage : hunks) {
            Series.Hunk hunk = coverage.hunk();
            // Fold the lines between two hunks' contexts into one row, unless that would hide only a single line.
            int hiddenLines = hunk.newFirst() - nextLine - 2 * CONTEXT_LINES;
            if (hiddenLines > 1) {
                rows.addAll(contextRows(nextLine, nextLine + CONTEXT_LINES, after));
                rows.add(new DiffRow("gap", /* anchor= */ "", Phrases.count(hiddenLines, "unchanged line")));
                nextLine += CONTEXT_LINES + hiddenLines;
            }
            rows.addAll(contextRows(nextLine, hunk.newFirst(), after));
            rows.addAll(changedRows(coverage, before, after));
            nextLine = hunk.newLast() + 1;
        }
        rows.addAll(contextRows(nextLine, Math.min(nextLine + CONTEXT_LINES, after.size() + 1), after));
        return rows;
    }

    private static List<DiffRow> contextRows(int first, int end, List<String> file) {
        return IntStream.range(first, end)
                .mapToObj(line -> row("context", /* label= */ "", line, " ", file))
                .toList();
    }

    private static List<DiffRow> changedRows(HunkCoverage coverage, List<String> before, List<String> after) {
        Series.Hunk hunk = coverage.hunk();
        List<DiffRow> rows = new ArrayList<>();
        for (int line = hunk.oldFirst(); line <= hunk.oldLast(); line++) {
            rows.add(deletedRow(coverage, line, before));
        }
        for (int line = hunk.newFirst(); line <= hunk.newLast(); line++) {
            rows.add(addedRow(coverage, line, after));
        }
        if (hasOnlyCoverageOfSurroundings(coverage)) {
            // The caret points up, at the deleted lines.
            rows.add(new DiffRow(cssClassOfLeastTestedLine(coverage), /* anchor= */ "", "^ " + coverage.text()));
        }
        if (!rows.isEmpty()) {
            DiffRow first = rows.get(0);
            rows.set(0, new DiffRow(first.look(), anchor(coverage), first.text()));
        }
        return rows;
    }

    /** Deleted lines can run only on the base. Unless they were measured there, only the code around them is known. */
    private static boolean hasOnlyCoverageOfSurroundings(HunkCoverage coverage) {
        return coverage.onlyDeletes() && coverage.lines().stream().anyMatch(line -> !line.deleted());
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
            // If the hunk only deletes code, a line that is not deleted stands for the code around it, and has no
            // label.
            if (line.number() == number && !line.deleted() && !coverage.onlyDeletes()) {
                return row(cssClass(line.status()), line.status().text(), number, "+", file);
            }
        }
        return row("added", /* label= */ "", number, "+", file);
    }

    private static DiffRow row(String cssClass, String label, int line, String sign, List<String> file) {
        return new DiffRow(
                cssClass,
                /* anchor= */ "",
                "%-9s %5d %s%s".formatted(label, line, sign, expandTabs(file.get(line - 1))));
    }

    static String anchor(HunkCoverage hunk) {
        return hunk.file().path() + ":" + hunk.hunk().newFirst();
    }

    static String cssClassOfLeastTestedLine(HunkCoverage hunk) {
        // Status is declared with the worst first.
        Optional<Status> worst = hunk.lines().stream().map(ChangedLine::status).min(Comparator.naturalOrder());
        return worst.map(DiffListing::cssClass).orElse("context");
    }

    private static String cssClass(Status status) {
        return switch (status) {
            case RAN -> "ran";
            case NOT_BUILT, NEVER_RAN -> "untested";
            // These lines do not count towards the coverage, so they look like unchanged lines.
            case FOLDED, EXEMPT -> "context";
        };
    }

    /** {@code bytes} has one character for each byte of UTF-8. A final newline starts no further line. */
    private static List<String> lines(String bytes) {
        String text = new String(bytes.getBytes(ISO_8859_1), UTF_8).replaceFirst("\n\\z", "");
        return bytes.isEmpty() ? List.of() : List.of(text.split("\n", -1));
    }

    static String expandTabs(String line) {
        StringBuilder text = new StringBuilder();
        for (char c : line.toCharArray()) {
            int toNextTabStop = TAB_WIDTH - text.length() % TAB_WIDTH;
            text.append(c == '\t' ? " ".repeat(toNextTabStop) : String.valueOf(c));
        }
        return text.toString();
    }
}
