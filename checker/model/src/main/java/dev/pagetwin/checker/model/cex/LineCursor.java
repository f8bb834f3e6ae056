package dev.pagetwin.checker.model.cex;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** A cursor that joins each physical line with its indented continuations. It rejects invisible characters. */
final class LineCursor {
    private final String file;

    /** The last row is empty, and stands for the end of the file. */
    private final List<Row> rows;

    private int nextRow;

    /**
     * A physical line, numbered from 1. {@code charactersCut} were cut from its start, such as a mail's quote marks.
     */
    record Row(String text, int number, int charactersCut) {}

    LineCursor(String file, List<Row> found) {
        this.file = file;
        this.rows = new ArrayList<>(found);
        rows.add(new Row("", found.isEmpty() ? 1 : found.getLast().number() + 1, /* charactersCut= */ 0));
    }

    /** Joins the next row with its continuations, which are indented by at least 4 spaces. */
    Line next(String expected) throws CexException {
        Row first = takeRow(expected);
        StringBuilder text = new StringBuilder(first.text());
        List<Line.Piece> pieces = new ArrayList<>();
        pieces.add(new Line.Piece(/* offset= */ 0, first.number(), first.charactersCut()));
        while (nextStartsWith(CexLimits.COLUMN_INDENTATION)) {
            Row continuation = takeRow(expected);
            int indentation = CexTextWrapper.indentation(continuation.text());
            text.append(gapBeforeContinuation(indentation));
            pieces.add(
                    new Line.Piece(text.length(), continuation.number(), continuation.charactersCut() + indentation));
            text.append(continuation.text().substring(indentation));
        }
        Line line = new Line(file, OldSteps.withCurrentNames(text.toString()), pieces);
        requireNotTooLong(line);
        return line;
    }

    /** An indentation of 9 or more continues text. One of 4 to 8 starts a column, which needs a wider gap. */
    private static String gapBeforeContinuation(int indentation) {
        return indentation >= CexLimits.FIELD_NAME_WIDTH ? " " : "   ";
    }

    private static void requireNotTooLong(Line line) throws CexException {
        if (CexTextRules.length(line.text()) > CexLimits.MAX_LINE_LENGTH) {
            int firstExcessOffset = line.text().offsetByCodePoints(0, CexLimits.MAX_LINE_LENGTH);
            throw line.error(
                    firstExcessOffset,
                    "a line of " + CexTextRules.length(line.text()) + " characters",
                    "at most " + CexLimits.MAX_LINE_LENGTH);
        }
    }

    private Row takeRow(String expected) throws CexException {
        Row row = rows.get(nextRow);
        Line line = asLine(row);
        requireVisible(line);
        if (isAtLastRow()) {
            throw line.error(0, "the end of the file", expected);
        }
        nextRow++;
        return row;
    }

    private boolean isAtLastRow() {
        return nextRow == rows.size() - 1;
    }

    private Line asLine(Row row) {
        return new Line(file, row.text(), List.of(new Line.Piece(0, row.number(), row.charactersCut())));
    }

    boolean nextStartsWith(String prefix) {
        return rows.get(nextRow).text().startsWith(prefix);
    }

    boolean hasField(String name) {
        return rows.subList(nextRow, rows.size()).stream()
                .takeWhile(row -> !row.text().equals(CexPrinter.SECTION_SEPARATOR))
                .anyMatch(row -> row.text().startsWith(name + " "));
    }

    void requireEndOfFile() throws CexException {
        Line line = asLine(rows.get(nextRow));
        if (!isAtLastRow()) {
            requireVisible(line);
            throw line.words().rest().unexpected("the end of the file");
        }
    }

    private static void requireVisible(Line line) throws CexException {
        String text = line.text();
        for (int at = 0; at < text.length(); at = text.offsetByCodePoints(at, 1)) {
            int c = text.codePointAt(at);
            if (!CexTextRules.isVisible(c)) {
                throw line.error(at, String.format(Locale.ROOT, "U+%04X", c), "visible text");
            }
        }
    }
}
