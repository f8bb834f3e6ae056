package dev.pagetwin.checker.model.cex;

import java.util.ArrayList;
import java.util.List;

/**
 * A logical line of a counterexample file, which may be wrapped over several physical lines. It remembers where each
 * part came from, so that an error can name the line and column in the file.
 *
 * @param file the file's name, for errors
 * @param text the physical lines, joined by one space. Where a physical line starts a new column of a table, it is
 *     joined by three spaces instead, since {@link #columns} splits at such gaps
 * @param pieces one entry for each physical line, in order; at least one
 */
public record Line(String file, String text, List<Piece> pieces) {
    /**
     * The part of the text that came from one physical line.
     *
     * @param offset the offset in the joined text at which it begins
     * @param lineNumber the number of the physical line, from 1
     * @param charactersBefore how many characters precede it on that line
     */
    public record Piece(int offset, int lineNumber, int charactersBefore) {}

    /** Makes the error "found ..., expected ..." for the offset {@code at} in the text. */
    CexException error(int at, String found, String expected) {
        return error(at, "found " + found + ", expected " + expected);
    }

    /** Makes an error for the offset {@code at} in the text, with that offset's line and column in the file. */
    CexException error(int at, String problem) {
        // The offset lies in the last piece that begins at or before it.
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

    /** The offset of the next non-space character. */
    int skipSpaces(int from) {
        int at = from;
        while (at < text.length() && text.charAt(at) == ' ') {
            at++;
        }
        return at;
    }

    /** An empty word that stands for the end of the line. */
    Word endOfLine() {
        return new Word(this, text.length(), "");
    }
}
