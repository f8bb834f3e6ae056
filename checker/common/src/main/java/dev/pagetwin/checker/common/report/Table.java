package dev.pagetwin.checker.common.report;

import dev.pagetwin.checker.common.text.Wrap;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** A plain table: columns as wide as their widest cell, numbers to the right, two spaces between columns. */
public final class Table {
    private static final String GAP = "  ";
    /** The indentation of continuation lines in the first column. */
    private static final String INDENT = "  ";

    private final List<String> headings;
    private final List<List<String>> rows = new ArrayList<>();

    /** Creates an empty table. A leading {@code >} in a heading marks a right-aligned column. */
    public Table(String... headings) {
        this.headings = List.of(headings);
    }

    /**
     * Adds a row, with a cell for each column.
     *
     * @throws IllegalArgumentException if the number of cells is not the number of columns
     */
    public Table row(Object... cells) {
        List<String> row = new ArrayList<>();
        for (Object cell : cells) {
            row.add(text(cell));
        }
        if (row.size() != headings.size()) {
            throw new IllegalArgumentException(row.size() + " cells for " + headings.size() + " columns");
        }
        rows.add(row);
        return this;
    }

    private static String text(Object cell) {
        if (cell instanceof Long || cell instanceof Integer) {
            return String.format(Locale.ROOT, "%,d", ((Number) cell).longValue());
        }
        return cell instanceof Double d ? String.format(Locale.ROOT, "%,.1f", d) : cell.toString();
    }

    /**
     * Formats the table within {@value Wrap#WIDTH} characters. Cells wrap at spaces; columns that still do not fit move
     * to another table below, which repeats the first column.
     */
    public List<String> lines(Colours colours) {
        return lines(colours, Wrap.WIDTH);
    }

    /** Like {@link #lines(Colours)}, within so many characters. */
    public List<String> lines(Colours colours, int lineWidth) {
        List<String> lines = new ArrayList<>();
        int next = 1;
        do {
            int[] widths = new int[headings.size()];
            widths[0] = width(0, /* word= */ false);
            int room = lineWidth - width(0, /* word= */ true);
            int from = next;
            while (next < widths.length && (next == from || room >= GAP.length() + width(next, /* word= */ true))) {
                widths[next] = width(next, /* word= */ false);
                room -= GAP.length() + width(next++, /* word= */ true);
            }
            narrow(widths, lineWidth);
            if (from > 1) {
                lines.add("");
            }
            wrapCells(headings.stream().map(Table::bare).toList(), widths)
                    .forEach(line -> lines.add(colours.strong(line)));
            rows.forEach(row -> lines.addAll(wrapCells(row, widths)));
        } while (next < headings.size());
        return lines;
    }

    /** Narrows the widest wrappable column until the table fits. */
    private void narrow(int[] widths, int lineWidth) {
        for (int over = Arrays.stream(widths)
                                .filter(w -> w > 0)
                                .map(w -> w + GAP.length())
                                .sum()
                        - GAP.length()
                        - lineWidth;
                over > 0;
                over--) {
            int widest = -1;
            for (int i = 0; i < widths.length; i++) {
                if (widths[i] > width(i, /* word= */ true) && (widest < 0 || widths[i] > widths[widest])) {
                    widest = i;
                }
            }
            if (widest < 0) {
                return;
            }
            widths[widest]--;
        }
    }

    private static String bare(String heading) {
        return heading.startsWith(">") ? heading.substring(1) : heading;
    }

    /** Formats one row, omitting columns of width 0. */
    private List<String> wrapCells(List<String> cells, int[] widths) {
        List<List<String>> parts = new ArrayList<>();
        for (int i = 0; i < widths.length; i++) {
            parts.add(widths[i] == 0 ? List.of() : fold(cells.get(i), widths[i], i == 0 ? INDENT : ""));
        }
        List<String> lines = new ArrayList<>();
        for (int n = 0; n < parts.stream().mapToInt(List::size).max().orElse(0); n++) {
            StringBuilder line = new StringBuilder();
            for (int i = 0; i < widths.length; i++) {
                String part = n < parts.get(i).size() ? parts.get(i).get(n) : "";
                String padding = " ".repeat(widths[i] - part.length());
                boolean right = headings.get(i).startsWith(">");
                line.append(i == 0 || widths[i] == 0 ? "" : GAP).append(right ? padding + part : part + padding);
            }
            lines.add(line.toString().stripTrailing());
        }
        return lines;
    }

    private static List<String> fold(String cell, int width, String indent) {
        if (cell.length() <= width) {
            return List.of(cell);
        }
        List<String> lines = new ArrayList<>();
        StringBuilder line = new StringBuilder();
        for (String word : cell.split(" ")) {
            if (!line.isEmpty() && line.length() + 1 + word.length() > width) {
                lines.add(line.toString());
                line.setLength(0);
                line.append(indent).append(word);
            } else {
                line.append(line.isEmpty() ? "" : " ").append(word);
            }
        }
        lines.add(line.toString());
        return lines;
    }

    /** The width of the widest cell or, if {@code word} is set, of the widest word. */
    private int width(int column, boolean word) {
        int widest = 1;
        for (int i = -1; i < rows.size(); i++) {
            String cell = i < 0 ? bare(headings.get(column)) : rows.get(i).get(column);
            if (!word) {
                widest = Math.max(widest, cell.length());
                continue;
            }
            String indent = "";
            for (String token : cell.split(" ")) {
                widest = Math.max(widest, indent.length() + token.length());
                indent = column == 0 ? INDENT : "";
            }
        }
        return widest;
    }
}
