package dev.pagetwin.checker.model.cex;

import java.util.ArrayList;
import java.util.List;

final class CexTextWrapper {
    private CexTextWrapper() {}

    static List<String> rewrapDescription(List<String> lines) {
        List<String> description = new ArrayList<>();
        int start = 0;
        while (start < lines.size()) {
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

    static int indentation(String line) {
        return line.length() - line.stripLeading().length();
    }

    private static boolean isRunningText(String line) {
        return !line.isEmpty() && !line.startsWith(" ");
    }

    /** The first row starts with the prefix, and the others with as many spaces. Words are not split. */
    static List<String> wrap(String prefix, String text, int width) {
        List<String> rows = new ArrayList<>();
        StringBuilder row = new StringBuilder(prefix);
        int room = width - prefix.length();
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
