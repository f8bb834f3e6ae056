package dev.pagetwin.checker.model.cex;

import java.util.ArrayList;
import java.util.List;

/**
 * A logical line, which may be wrapped over several physical lines.
 *
 * @param text the physical lines, joined by one space. Where a physical line starts a new column of a table, it is
 *     joined by three spaces instead, since {@link #columns} splits at such gaps
 */
public record Line(String file, String text, List<Piece> pieces) {
    /**
     * One physical line, at {@code offset} in the text. {@code charactersBefore} precede it on its line, counted from
     * 1.
     */
    public record Piece(int offset, int lineNumber, int charactersBefore) {}

    CexException error(int at, String found, String expected) {
        return error(at, "found " + found + ", expected " + expected);
    }

    CexException error(int at, String problem) {
        Piece piece = pieces.get(0);
        for (Piece candidate : pieces) {
            if (candidate.offset() <= at) {
                piece = candidate;
            }
        }
        int column = piece.charactersBefore() + text.codePointCount(piece.offset(), at) + 1;
        return new CexException(file, piece.lineNumber(), column, problem);
    }

    public WordCursor words() {
        return new WordCursor(this);
    }

    /** Splits at runs of two or more spaces, ignoring indentation. */
    List<Word> columns() {
        List<Word> columns = new ArrayList<>();
        int at = skipSpaces(0);
        while (at < text.length()) {
            int gap = text.indexOf("  ", at);
            int end = gap < 0 ? text.length() : gap;
            columns.add(new Word(this, at, text.substring(at, end)));
            at = skipSpaces(end);
        }
        return columns;
    }

    int skipSpaces(int from) {
        int at = from;
        while (at < text.length() && text.charAt(at) == ' ') {
            at++;
        }
        return at;
    }

    Word endOfLine() {
        return new Word(this, text.length(), "");
    }
}
