package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.result.BadInput;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** A word of a litmus test with its place, from which error messages are made. Lines and columns count from 1. */
record LitmusWord(String file, int line, int column, String text) {
    private static final Pattern WORD = Pattern.compile("\\S+");

    /** Splits a line into words, without its comment. */
    static List<LitmusWord> split(String file, int line, String text) {
        return WORD.matcher(text.split("#", -1)[0])
                .results()
                .map(found -> new LitmusWord(file, line, found.start() + 1, found.group()))
                .toList();
    }

    /** A word of a line, or the end of the line if that is too short. */
    static LitmusWord wordOrEndOfLine(List<LitmusWord> words, int index) {
        if (index < words.size()) {
            return words.get(index);
        }
        LitmusWord last = words.get(words.size() - 1);
        return last.withTextAt(last.text.length(), "the end of the line");
    }

    /** Several words as one, at the place of the first. */
    static LitmusWord join(List<LitmusWord> words) {
        return words.get(0).withTextAt(0, words.stream().map(LitmusWord::text).collect(Collectors.joining(" ")));
    }

    /** Another text, at an offset from this word's column. */
    LitmusWord withTextAt(int offset, String otherText) {
        return new LitmusWord(file, line, column + offset, otherText);
    }

    /** Throws {@link BadInput} with this word and what was expected in its place, unless a condition holds. */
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
    <T> T withErrorsHere(Supplier<T> parser) {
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
