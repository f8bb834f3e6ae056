package dev.pagetwin.checker.model.cex;

import java.util.ArrayList;
import java.util.List;

/**
 * Wraps the long texts of a counterexample file into lines. {@link CexPrinter} wraps fields and steps, and
 * {@link Counterexample} rewraps its description, which is the block of comment lines above the steps.
 */
final class CexTextWrapper {
    private CexTextWrapper() {}

    /** Rewraps each paragraph of a description that has an overlong line. */
    static List<String> rewrapDescription(List<String> lines) {
        List<String> description = new ArrayList<>();
        int start = 0;
        while (start < lines.size()) {
            // Find the end of the paragraph. Consecutive lines of running text form one paragraph. An empty or indented
            // line is a paragraph of its own.
            int end = start + 1;
            while (end < lines.size() && isRunningText(lines.get(start)) && isRunningText(lines.get(end))) {
                end++;
            }
            description.addAll(rewrappedIfTooWide(lines.subList(start, end)));
            start = end;
        }
        return description;
    }

    private static List<String> rewrappedIfTooWide(List<String> paragraph) {
        int room = CexLimits.WRAP_WIDTH - "# ".length();
        if (paragraph.stream().allMatch(line -> CexTextRules.length(line) <= room)) {
            return paragraph;
        }
        String words = String.join(" ", paragraph).strip().replaceAll(" +", " ");
        String indentation = " ".repeat(indentation(paragraph.get(0)));
        return wrap(indentation, words, room);
    }

    /** How many spaces a line begins with. */
    static int indentation(String line) {
        return line.length() - line.stripLeading().length();
    }

    /** Whether a line is ordinary prose, which may be joined with its neighbours: it is neither empty nor indented. */
    private static boolean isRunningText(String line) {
        return !line.isEmpty() && !line.startsWith(" ");
    }

    /**
     * Wraps a text into rows of at most {@code width} characters. The first row starts with the prefix, and the other
     * rows with as many spaces. Words are not split.
     */
    static List<String> wrap(String prefix, String text, int width) {
        List<String> rows = new ArrayList<>();
        StringBuilder row = new StringBuilder(prefix);
        int room = width - prefix.length();
        // The characters in the current row, after its prefix.
        int used = 0;
        for (String word : text.split(" ")) {
            boolean needsNewRow = used > 0 && used + 1 + CexTextRules.length(word) > room;
            if (needsNewRow) {
                rows.add(row.toString());
                row.setLength(0);
                row.append(" ".repeat(prefix.length()));
                used = 0;
            }
            String separator = used == 0 ? "" : " ";
            row.append(separator).append(word);
            used += separator.length() + CexTextRules.length(word);
        }
        rows.add(row.toString());
        return rows;
    }
}
