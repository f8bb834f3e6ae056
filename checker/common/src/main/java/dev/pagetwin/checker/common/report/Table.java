package dev.pagetwin.checker.common.report;

import dev.pagetwin.checker.common.text.Wrap;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Formats a table as plain text. A column is as wide as its widest cell, unless its cells must wrap to fit a line. */
public final class Table {
    private static final String COLUMN_SEPARATOR = "  ";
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

    /** Like {@link #lines(Colours)}, but with lines of at most {@code lineWidth} characters. */
    public List<String> lines(Colours colours, int lineWidth) {
        List<String> lines = new ArrayList<>();
        // Each pass formats one part of the table: column 0, and the columns from nextColumn to endColumn - 1.
        int nextColumn = 1;
        do {
            int endColumn = endOfColumnsThatFit(nextColumn, lineWidth);
            // A width of 0 hides a column in this part of the table.
            int[] widths = new int[headings.size()];
            widths[0] = widestCell(0);
            for (int column = nextColumn; column < endColumn; column++) {
                widths[column] = widestCell(column);
            }
            narrowToFit(widths, lineWidth);
            if (nextColumn > 1) {
                lines.add("");
            }
            formatRow(headings.stream().map(Table::withoutMarker).toList(), widths)
                    .forEach(line -> lines.add(colours.strong(line)));
            rows.forEach(row -> lines.addAll(formatRow(row, widths)));
            nextColumn = endColumn;
        } while (nextColumn < headings.size());
        return lines;
    }

    /**
     * Finds how many columns from {@code start} on fit beside the first column, if all cells are wrapped as tightly as
     * possible. Returns the index after the last column that fits. One column is taken even if it does not fit.
     */
    private int endOfColumnsThatFit(int start, int lineWidth) {
        int room = lineWidth - widestWord(0);
        int end = start;
        while (end < headings.size()) {
            int needed = COLUMN_SEPARATOR.length() + widestWord(end);
            if (end > start && needed > room) {
                break;
            }
            room -= needed;
            end++;
        }
        return end;
    }

    /** Takes one character at a time from the widest column that can still wrap, until the table fits the line. */
    private void narrowToFit(int[] widths, int lineWidth) {
        int tableWidth = widths[0];
        for (int column = 1; column < widths.length; column++) {
            if (widths[column] > 0) {
                tableWidth += COLUMN_SEPARATOR.length() + widths[column];
            }
        }
        for (; tableWidth > lineWidth; tableWidth--) {
            int widest = -1;
            for (int column = 0; column < widths.length; column++) {
                boolean canWrap = widths[column] > widestWord(column);
                if (canWrap && (widest < 0 || widths[column] > widths[widest])) {
                    widest = column;
                }
            }
            if (widest < 0) {
                return;
            }
            widths[widest]--;
        }
    }

    /** A heading without the {@code >} that marks a right-aligned column. */
    private static String withoutMarker(String heading) {
        return heading.startsWith(">") ? heading.substring(1) : heading;
    }

    /** Formats one row, omitting columns of width 0. A row takes several lines if a cell wraps. */
    private List<String> formatRow(List<String> cells, int[] widths) {
        List<List<String>> linesByColumn = new ArrayList<>();
        for (int i = 0; i < widths.length; i++) {
            boolean isHidden = widths[i] == 0;
            String indent = i == 0 ? INDENT : "";
            linesByColumn.add(isHidden ? List.of() : wrapCell(cells.get(i), widths[i], indent));
        }
        List<String> lines = new ArrayList<>();
        int height = linesByColumn.stream().mapToInt(List::size).max().orElse(0);
        for (int lineNumber = 0; lineNumber < height; lineNumber++) {
            StringBuilder line = new StringBuilder();
            for (int i = 0; i < widths.length; i++) {
                List<String> cellLines = linesByColumn.get(i);
                String text = lineNumber < cellLines.size() ? cellLines.get(lineNumber) : "";
                String padding = " ".repeat(widths[i] - text.length());
                boolean isRightAligned = headings.get(i).startsWith(">");
                if (i > 0 && widths[i] > 0) {
                    line.append(COLUMN_SEPARATOR);
                }
                line.append(isRightAligned ? padding + text : text + padding);
            }
            lines.add(line.toString().stripTrailing());
        }
        return lines;
    }

    /** Wraps a cell at spaces. Each line after the first begins with {@code indent}. */
    private static List<String> wrapCell(String cell, int width, String indent) {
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

    /** The width at which no cell of a column has to wrap. */
    private int widestCell(int column) {
        int widest = 1;
        for (String cell : headingAndCells(column)) {
            widest = Math.max(widest, cell.length());
        }
        return widest;
    }

    /**
     * The least width of a column, which is the length of its longest word. Column 0 indents the continuation lines of
     * a cell. Any word but a cell's first may start such a line, so the indentation is added to its length.
     */
    private int widestWord(int column) {
        int widest = 1;
        for (String cell : headingAndCells(column)) {
            String indent = "";
            for (String word : cell.split(" ")) {
                widest = Math.max(widest, indent.length() + word.length());
                indent = column == 0 ? INDENT : "";
            }
        }
        return widest;
    }

    private List<String> headingAndCells(int column) {
        List<String> cells = new ArrayList<>();
        cells.add(withoutMarker(headings.get(column)));
        rows.forEach(row -> cells.add(row.get(column)));
        return cells;
    }
}
