package dev.pagetwin.checker.model.cex;

import java.util.ArrayList;
import java.util.List;

/**
 * A logical line, which may be wrapped over several physical lines.
 *
 * @param text the joined text; continuations follow one space, or three if they start a column
 * @param pieces the source positions, in order; at least one
 */
public record Line(String file, String text, List<Piece> pieces) {
    /** Maps offset {@code at} in the joined text to a line number (from 1) and a column offset. */
    public record Piece(int at, int number, int before) {}

    /** An unexpected text at this offset. */
    CexException error(int at, String found, String expected) {
        return error(at, "found " + found + ", expected " + expected);
    }

    /** Any problem at this offset. */
    CexException error(int at, String problem) {
        Piece piece = pieces.get(0);
        for (Piece later : pieces) {
            if (later.at() <= at) {
                piece = later;
            }
        }
        int column = piece.before() + text.codePointCount(piece.at(), at) + 1;
        return new CexException(file, piece.number(), column, problem);
    }

    public Words words() {
        return new Words(this);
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

    /** The empty end-of-line token. */
    Word end() {
        return new Word(this, text.length(), "");
    }
}
