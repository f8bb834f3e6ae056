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

/**
 * Builds the diff of one file for the HTML report on a patch ({@link PatchPage}). A changed line whose coverage is
 * known gets a label that says whether it ran in the tests.
 */
final class DiffListing {
    /** The unchanged lines that are shown on either side of a hunk. */
    private static final int CONTEXT_LINES = 3;

    private static final int TAB_WIDTH = 8;

    /**
     * A line of the diff. The template reads the components by name.
     *
     * @param look the row's CSS class, such as {@code deleted} or {@code untested}
     * @param anchor in the first line of a hunk, the id to which links to the hunk point; empty in other lines
     */
    record DiffRow(String look, String anchor, String text) {}

    private DiffListing() {}

    /** The hunks of one file as one listing, with their context. No line comes twice. */
    static List<DiffRow> of(List<HunkCoverage> hunks) {
        List<String> before = lines(hunks.get(0).file().before());
        List<String> after = lines(hunks.get(0).file().after());
        List<DiffRow> rows = new ArrayList<>();
        // The number of the next line of the patched file that is not yet listed.
        int nextLine = Math.max(1, hunks.get(0).hunk().newFirst() - CONTEXT_LINES);
        for (HunkCoverage coverage : hunks) {
            Series.Hunk hunk = coverage.hunk();
            // Show CONTEXT_LINES after the previous hunk and before this one. Replace the lines between these by a row
            // such as "12 unchanged lines", unless that would hide only a single line. Nothing is hidden before the
            // first hunk, since the listing starts at most CONTEXT_LINES before it.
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
        if (hasOnlyCoverageOfSurroundings(coverage)) {
            // A remark such as "^ surrounding code ran". The caret points up, at the deleted lines.
            rows.add(new DiffRow(cssClassOfLeastTestedLine(coverage), /* anchor= */ "", "^ " + coverage.text()));
        }
        if (!rows.isEmpty()) {
            // The hunk's first row gets the anchor.
            DiffRow first = rows.get(0);
            rows.set(0, new DiffRow(first.look(), anchor(coverage), first.text()));
        }
        return rows;
    }

    /**
     * Deleted lines can run only on the unpatched kernel. If a hunk only deletes code and was not measured there, all
     * that we know is whether the code around the deletion ran on the patched kernel.
     */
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

    /** The row for one line of a file: its coverage label, its number, its sign in the diff, and its text. */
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

    /**
     * Decodes a file as UTF-8, and splits it into lines. A final newline starts no further line.
     *
     * @param bytes the file's content, with one character for each byte
     */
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
