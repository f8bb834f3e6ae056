package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.CexTextRules;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** A word of a litmus test, with its position for error messages. Lines and columns count from 1. */
record LitmusWord(String file, int line, int column, String text) {
    private static final Pattern WORD = Pattern.compile("\\S+");

    /** A comment, from {@code #} to the end of the line, is dropped. */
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

    /** If the line is too short, returns a stand-in whose errors read "found the end of the line, expected ...". */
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

    LitmusWord withTextAt(int offset, String otherText) {
        return new LitmusWord(file, line, column + offset, otherText);
    }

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
