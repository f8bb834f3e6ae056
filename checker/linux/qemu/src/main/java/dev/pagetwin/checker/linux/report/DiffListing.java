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

/** Lists the changed lines of one file for a {@link PatchPage}, each with a label that says whether it ran. */
final class DiffListing {
    /** The unchanged lines that are shown on either side of a hunk. */
    private static final int CONTEXT_LINES = 3;

    private static final int TAB_WIDTH = 8;

    /**
     * A line of the diff. The template reads the components by name.
     *
     * @param look the CSS class
     * @param anchor the target of a link in the first line of a hunk; empty in other lines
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
            // Collapse the lines between the contexts of two hunks, unless the marker would replace only a single line.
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
        // In a hunk that only deletes code, a line that is not deleted belongs to the surrounding code.
        boolean measuresSurroundings =
                coverage.onlyDeletes() && coverage.lines().stream().anyMatch(line -> !line.deleted());
        if (measuresSurroundings) {
            // The deleted lines were not measured on the unpatched kernel, so show the coverage of the code around
            // them.
            rows.add(new DiffRow(cssClassOfLeastTestedLine(coverage), /* anchor= */ "", "^ " + coverage.text()));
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

    /** A line of a file, after its coverage label, its number and its sign in the diff. */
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
        Optional<Status> worst = hunk.lines().stream().map(ChangedLine::status).min(Comparator.naturalOrder());
        return worst.map(DiffListing::cssClass).orElse("context");
    }

    private static String cssClass(Status status) {
        return switch (status) {
            case RAN -> "ran";
            case NOT_BUILT, NEVER_RAN -> "untested";
            case FOLDED, EXEMPT -> "context";
        };
    }

    /** Splits a file into lines. Its text has one character for each byte, and is decoded as UTF-8 first. */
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
