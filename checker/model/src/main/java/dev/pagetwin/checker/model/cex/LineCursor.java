package dev.pagetwin.checker.model.cex;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * A cursor over the lines of a counterexample file, for the {@link CexParser}. A long line may be wrapped, and then
 * continues on indented lines. This class calls each physical line a {@link Row}. {@link #next} joins a row and its
 * continuations, so these two rows become one {@link Line}:
 *
 * <pre>
 * title    mprotect without PROT_MTE
 *          clears VM_MTE
 * </pre>
 *
 * <p>The cursor rejects invisible characters.
 */
final class LineCursor {
    private final String file;

    /** The physical lines. The last row is empty, and stands for the end of the file. */
    private final List<Row> rows;

    /** The index of the next row to read. */
    private int nextRow;

    /**
     * A physical line.
     *
     * @param number the line number, from 1
     * @param charactersCut the number of characters that were cut from its start, such as an email's quote marks
     */
    record Row(String text, int number, int charactersCut) {}

    /** @param file the name to use in errors */
    LineCursor(String file, List<Row> found) {
        this.file = file;
        this.rows = new ArrayList<>(found);
        rows.add(new Row("", found.isEmpty() ? 1 : found.getLast().number() + 1, /* charactersCut= */ 0));
    }

    /**
     * Reads the next row, and joins it with the rows that continue it. Those are indented by at least 4 spaces.
     *
     * @param expected what the caller expects to read, for the error if the file has ended
     */
    Line next(String expected) throws CexException {
        Row first = takeRow(expected);
        StringBuilder text = new StringBuilder(first.text());
        // A piece maps a part of the joined text back to its place in the file, for error messages.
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
        Line line = new Line(file, text.toString(), pieces);
        requireNotTooLong(line);
        return line;
    }

    /**
     * The spaces that replace a line break. A row indented by 9 or more continues wrapped text, so one space is enough.
     * A row indented by 4 to 8 holds the next column of a table, and columns must stay several spaces apart.
     */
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

    /** A single row as a {@link Line}, which can make errors that point into it. */
    private Line asLine(Row row) {
        return new Line(file, row.text(), List.of(new Line.Piece(0, row.number(), row.charactersCut())));
    }

    /** Whether the next line has this prefix. */
    boolean nextStartsWith(String prefix) {
        return rows.get(nextRow).text().startsWith(prefix);
    }

    /** Whether a row before the next {@code ---} separator starts with this field name, such as "title". */
    boolean hasField(String name) {
        return rows.subList(nextRow, rows.size()).stream()
                .takeWhile(row -> !row.text().equals(CexPrinter.SECTION_SEPARATOR))
                .anyMatch(row -> row.text().startsWith(name + " "));
    }

    /** Requires the end of the file. */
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
