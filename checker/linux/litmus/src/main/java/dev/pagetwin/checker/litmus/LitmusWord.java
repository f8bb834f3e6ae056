package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.CexTextRules;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A word in the file of a litmus test (a short program of system calls), with its position. The parsers use it to
 * report a mistake at that position. Lines and columns count from 1.
 */
record LitmusWord(String file, int line, int column, String text) {
    private static final Pattern WORD = Pattern.compile("\\S+");

    /** Splits a line into words. A comment, from {@code #} to the end of the line, is dropped. */
    static List<LitmusWord> split(String file, int line, String text) {
        try {
            return WORD.matcher(CexTextRules.withoutComment(file, line, text))
                    .results()
                    .map(found -> new LitmusWord(file, line, found.start() + 1, found.group()))
                    .toList();
        } catch (CexException e) {
            throw new BadInput(String.valueOf(e.getMessage()));
        }
    }

    /**
     * The word at an index. If the line has too few words, returns a stand-in just after the last word. An error at the
     * stand-in reads "found the end of the line, expected ...".
     */
    static LitmusWord wordOrEndOfLine(List<LitmusWord> words, int index) {
        if (index < words.size()) {
            return words.get(index);
        }
        LitmusWord last = words.getLast();
        return last.withTextAt(last.text.length(), "the end of the line");
    }

    /** Joins several words into one, which has the position of the first. */
    static LitmusWord join(List<LitmusWord> words) {
        return words.getFirst()
                .withTextAt(0, words.stream().map(LitmusWord::text).collect(Collectors.joining(" ")));
    }

    /** A word with another text, on the same line, and {@code offset} columns to the right of this word. */
    LitmusWord withTextAt(int offset, String otherText) {
        return new LitmusWord(file, line, column + offset, otherText);
    }

    /** Unless {@code holds} is true, throws a {@link BadInput} that says "found WORD, expected ...". */
    void rejectUnless(boolean holds, String expected) {
        if (!holds) {
            throw unexpected(expected);
        }
    }

    BadInput unexpected(String expected) {
        return mistake("found " + text + ", expected " + expected);
    }

    BadInput mistake(String message) {
        return new BadInput(place() + ": " + message);
    }

    /** Runs a parser, and turns its {@link IllegalArgumentException} into a {@link BadInput} at this word. */
    <T> T parseOrReject(Supplier<T> parser) {
        try {
            return parser.get();
        } catch (IllegalArgumentException e) {
            throw mistake(String.valueOf(e.getMessage()));
        }
    }

    String place() {
        return file + ":" + line + ":" + column;
    }
}
