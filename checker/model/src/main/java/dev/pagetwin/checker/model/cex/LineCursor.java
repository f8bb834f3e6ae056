package dev.pagetwin.checker.model.cex;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CoderResult;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.checkerframework.checker.nullness.qual.Nullable;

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
 * <p>The cursor rejects anything but plain text: invalid UTF-8, invisible characters, tabs and trailing spaces.
 */
final class LineCursor {
    private final String file;

    /** The physical lines. The last row is what follows the final line feed, so it is empty in a complete file. */
    private final List<Row> rows;

    /**
     * Null if the file is valid UTF-8. Otherwise describes the first invalid byte, such as "byte 0xff". The rows stop
     * before that byte, which is reported only when the cursor gets there.
     */
    private final @Nullable String invalidByte;

    /** The index of the next row to read. */
    private int nextRow;

    /**
     * A physical line.
     *
     * @param number the line number, from 1
     * @param charactersCut the number of characters that were cut from its start, such as an email's quote marks
     */
    record Row(String text, int number, int charactersCut) {}

    private LineCursor(String file, List<Row> rows, @Nullable String invalidByte) {
        this.file = file;
        this.rows = rows;
        this.invalidByte = invalidByte;
    }

    /** A cursor over the content of a file. {@code file} is the name to use in errors. */
    static LineCursor of(String file, byte[] bytes) throws CexException {
        if (bytes.length > CexLimits.MAX_FILE_BYTES) {
            throw new CexException(file, 1, 1, bytes.length + " bytes", "at most " + CexLimits.MAX_FILE_BYTES);
        }
        ByteBuffer in = ByteBuffer.wrap(bytes);
        CharBuffer out = CharBuffer.allocate(bytes.length);
        CoderResult result = StandardCharsets.UTF_8
                .newDecoder()
                .onMalformedInput(CodingErrorAction.REPORT)
                .onUnmappableCharacter(CodingErrorAction.REPORT)
                .decode(in, out, true);
        boolean isValidUtf8 = !result.isError();
        String invalidByte = isValidUtf8 ? null : String.format(Locale.ROOT, "byte 0x%02x", bytes[in.position()]);
        List<Row> rows = new ArrayList<>();
        for (String text : out.flip().toString().split("\n", -1)) {
            rows.add(new Row(text, rows.size() + 1, /* charactersCut= */ 0));
        }
        return new LineCursor(file, rows, invalidByte);
    }

    /** A cursor over rows that were extracted from an email. Appends the empty last row of a complete file. */
    static LineCursor of(String file, List<Row> found) {
        List<Row> rows = new ArrayList<>(found);
        rows.add(new Row("", found.getLast().number() + 1, /* charactersCut= */ 0));
        return new LineCursor(file, rows, /* invalidByte= */ null);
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

    /** Consumes the next row, and checks that it is plain text that ends with a line feed. */
    private Row takeRow(String expected) throws CexException {
        Row row = rows.get(nextRow);
        Line line = asLine(row);
        requireVisible(line);
        if (isAtLastRow()) {
            throw errorForMissingLineFeed(line, expected);
        }
        if (row.text().endsWith(" ")) {
            int firstTrailingSpace = row.text().stripTrailing().length();
            throw line.error(firstTrailingSpace, "a space at the end of the line", /* expected= */ "none");
        }
        nextRow++;
        return row;
    }

    /** Whether no line feed is left in the text. */
    private boolean isAtLastRow() {
        return nextRow == rows.size() - 1;
    }

    /** The error for text that stops at the end of this line, although the caller wants to read a whole line. */
    private CexException errorForMissingLineFeed(Line line, String expected) {
        int endOffset = line.text().length();
        if (invalidByte != null) {
            return line.error(endOffset, invalidByte, "UTF-8 text");
        }
        if (line.text().isEmpty()) {
            return line.error(endOffset, "the end of the file", expected);
        }
        return line.error(endOffset, "the end of the file", "a line feed at the end of the line");
    }

    /** A single row as a {@link Line}, which can make errors that point into it. */
    private Line asLine(Row row) {
        return new Line(file, row.text(), List.of(new Line.Piece(0, row.number(), row.charactersCut())));
    }

    /** Whether the input is a counterexample file and not an email: its first row starts with "cex" and has no CRLF. */
    boolean startsLikePlainFile() {
        String first = rows.get(0).text();
        return first.startsWith("cex") && !first.endsWith("\r");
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
        if (!isAtLastRow() || !line.text().isEmpty()) {
            requireVisible(line);
            throw line.words().rest().unexpected("the end of the file");
        }
        if (invalidByte != null) {
            throw line.error(0, invalidByte, "the end of the file");
        }
    }

    private static void requireVisible(Line line) throws CexException {
        String text = line.text();
        for (int at = 0; at < text.length(); at = text.offsetByCodePoints(at, 1)) {
            int c = text.codePointAt(at);
            if (!CexTextRules.isVisible(c)) {
                throw switch (c) {
                    case '\r' -> line.error(at, "a carriage return", "lines that end in a line feed alone");
                    case '\t' -> line.error(at, "a tab", "spaces");
                    default -> line.error(at, String.format(Locale.ROOT, "U+%04X", c), "visible text");
                };
            }
        }
    }
}
