package dev.pagetwin.checker.common.report;

import dev.pagetwin.checker.common.text.Wrap;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;

/**
 * A plain text table. If it is too wide, cells wrap at spaces, and then the columns on the right move to another table
 * below, which repeats the first column.
 */
public final class Table {
    private static final String COLUMN_SEPARATOR = "  ";
    private static final String INDENT = "  ";

    private static final String RIGHT_ALIGNED_MARKER = ">";

    private final List<String> headings;
    private final List<List<String>> rows = new ArrayList<>();

    /** A leading {@code >} in a heading marks a right-aligned column. */
    public Table(String... headings) {
        this.headings = List.of(headings);
    }

    /** @throws IllegalArgumentException if the number of cells is not the number of columns */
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

    public List<String> lines(Colours colours) {
        return lines(colours, Wrap.WIDTH);
    }

    /** Formats the table in lines of at most {@code lineWidth} characters, unless its words are too long for that. */
    public List<String> lines(Colours colours, int lineWidth) {
        List<String> lines = new ArrayList<>();
        for (List<Column> columns : splitIntoTablesThatFit(lineWidth)) {
            narrowToFit(columns, lineWidth);
            if (!lines.isEmpty()) {
                lines.add("");
            }
            List<String> headingCells =
                    headings.stream().map(Table::withoutMarker).toList();
            formatRow(headingCells, columns).forEach(line -> lines.add(colours.strong(line)));
            rows.forEach(row -> lines.addAll(formatRow(row, columns)));
        }
        return lines;
    }

    private static String withoutMarker(String heading) {
        return heading.startsWith(RIGHT_ALIGNED_MARKER) ? heading.substring(1) : heading;
    }

    /** A table has column 0 and at least one other, even if that does not fit. */
    private List<List<Column>> splitIntoTablesThatFit(int lineWidth) {
        List<List<Column>> tables = new ArrayList<>();
        List<Column> table = new ArrayList<>(List.of(newColumn(0)));
        int minTableWidth = table.get(0).minWidth;
        for (int index = 1; index < headings.size(); index++) {
            Column column = newColumn(index);
            int needed = COLUMN_SEPARATOR.length() + column.minWidth;
            if (table.size() > 1 && minTableWidth + needed > lineWidth) {
                tables.add(table);
                table = new ArrayList<>(List.of(newColumn(0)));
                minTableWidth = table.get(0).minWidth;
            }
            table.add(column);
            minTableWidth += needed;
        }
        tables.add(table);
        return tables;
    }

    private Column newColumn(int index) {
        String heading = headings.get(index);
        List<String> cells = new ArrayList<>(List.of(withoutMarker(heading)));
        rows.forEach(row -> cells.add(row.get(index)));
        return new Column(index, heading.startsWith(RIGHT_ALIGNED_MARKER), cells);
    }

    private static void narrowToFit(List<Column> columns, int lineWidth) {
        int separatorsWidth = (columns.size() - 1) * COLUMN_SEPARATOR.length();
        int cellsWidth = columns.stream().mapToInt(column -> column.width).sum();
        for (int excess = cellsWidth + separatorsWidth - lineWidth; excess > 0; excess--) {
            Column widest = null;
            for (Column column : columns) {
                if (column.width > column.minWidth && (widest == null || column.width > widest.width)) {
                    widest = column;
                }
            }
            if (widest == null) {
                return;
            }
            widest.width--;
        }
    }

    private static List<String> formatRow(List<String> row, List<Column> columns) {
        List<List<String>> wrappedCells = columns.stream()
                .map(column -> column.wrap(row.get(column.index)))
                .toList();
        int height = wrappedCells.stream().mapToInt(List::size).max().orElse(0);
        List<String> lines = new ArrayList<>();
        for (int lineNumber = 0; lineNumber < height; lineNumber++) {
            StringJoiner line = new StringJoiner(COLUMN_SEPARATOR);
            for (int i = 0; i < columns.size(); i++) {
                List<String> cellLines = wrappedCells.get(i);
                String text = lineNumber < cellLines.size() ? cellLines.get(lineNumber) : "";
                line.add(columns.get(i).pad(text));
            }
            lines.add(line.toString().stripTrailing());
        }
        return lines;
    }

    private static final class Column {
        final int index;

        final boolean isRightAligned;
        final String indent;
        final int minWidth;
        int width;

        Column(int index, boolean isRightAligned, List<String> cells) {
            this.index = index;
            this.isRightAligned = isRightAligned;
            this.indent = index == 0 ? INDENT : "";
            this.minWidth = widestWord(cells, indent);
            this.width = cells.stream().mapToInt(String::length).reduce(1, Math::max);
        }

        private static int widestWord(List<String> cells, String indent) {
            int widest = 1;
            for (String cell : cells) {
                String[] words = cell.split(" ");
                for (int i = 0; i < words.length; i++) {
                    // Any word but the first may start an indented line.
                    int indentWidth = i == 0 ? 0 : indent.length();
                    widest = Math.max(widest, indentWidth + words[i].length());
                }
            }
            return widest;
        }

        List<String> wrap(String cell) {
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

        String pad(String text) {
            String padding = " ".repeat(width - text.length());
            return isRightAligned ? padding + text : text + padding;
        }
    }
}
