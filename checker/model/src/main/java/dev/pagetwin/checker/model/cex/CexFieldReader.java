package dev.pagetwin.checker.model.cex;

import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Reads the fields of a counterexample file for the {@link CexParser}. A field is a line that begins with its name,
 * such as {@code design mte}. Each {@code read} method reads the next line, which must be the given {@code field}. A
 * parameter {@code expected} describes the value, for an error message.
 */
final class CexFieldReader {
    /** The names of the fields, in the order in which a file has them. */
    static final List<String> NAMES = List.of(
            "id", "title", "design", "bug", "bounds", "profile", "compare", "verdict", "breaks", "minimal", "source",
            "diverge", "harm", "why");

    private final LineCursor lines;

    CexFieldReader(LineCursor lines) {
        this.lines = lines;
    }

    /** Whether the next line is this field. Reads nothing. */
    boolean isNext(String field) {
        return lines.nextStartsWith(field + " ");
    }

    /** Reads a field, and returns the words after its name. */
    WordCursor read(String field) throws CexException {
        String expected = "field " + field;
        Line line = lines.next(expected);
        WordCursor words = line.words();
        Word firstWord = words.next();
        boolean isIndented = !line.text().isEmpty() && firstWord.offset() > 0;
        if (isIndented) {
            throw line.error(0, "a space", expected);
        }
        if (!firstWord.is(field)) {
            int foundIndex = NAMES.indexOf(firstWord.text());
            if (foundIndex < 0) {
                throw firstWord.unexpected(expected);
            }
            boolean isRepeated = foundIndex < NAMES.indexOf(field);
            throw firstWord.unexpected((isRepeated ? "a second field " : "field ") + firstWord.text(), expected);
        }
        return words;
    }

    /** Reads a field whose value is a name, such as {@code mprotect-drops-mte}. */
    String readName(String field, String expected) throws CexException {
        WordCursor words = read(field);
        Word word = words.next();
        if (!CexTextRules.isName(word.text())) {
            throw word.unexpected(expected + " (a-z, 0-9 and -, at most " + CexLimits.MAX_NAME_LENGTH + ")");
        }
        words.requireEndOfLine();
        return word.text();
    }

    /** Reads a field whose value names a design (an implementation under test). */
    String readDesignName(String field) throws CexException {
        WordCursor words = read(field);
        Word word = words.next();
        if (!CexTextRules.isDesignName(word.text())) {
            throw word.unexpected(
                    "the name of a design (a-z, 0-9, - and ., at most " + CexLimits.MAX_NAME_LENGTH + ")");
        }
        words.requireEndOfLine();
        return word.text();
    }

    /** Returns the word's text, if it can name a preset (a machine configuration, such as {@code swap+fork}). */
    static String parsePresetName(Word word) throws CexException {
        if (!CexTextRules.isPresetName(word.text())) {
            throw word.unexpected(
                    "the name of a preset (a-z, 0-9, - and +, at most " + CexLimits.MAX_NAME_LENGTH + ")");
        }
        return word.text();
    }

    /** Reads a field whose value is free text. */
    String readFreeText(String field, String expected) throws CexException {
        Word phrase = read(field).restAsPhrase();
        if (phrase.isEndOfLine()) {
            throw phrase.unexpected(expected);
        }
        requireFitsOnLine(phrase, CexTextRules.length(phrase.text()));
        return phrase.text();
    }

    /** Rejects a value that would not fit on one line together with its field's name. */
    static void requireFitsOnLine(Word value, int length) throws CexException {
        if (length > CexLimits.MAX_VALUE_LENGTH) {
            throw value.unexpected(length + " characters", "at most " + CexLimits.MAX_VALUE_LENGTH);
        }
    }

    /** Reads a field whose value is one of {@code choices}. {@code text} gives the word for each choice. */
    <T> T readChoice(String field, T[] choices, Function<T, String> text) throws CexException {
        WordCursor words = read(field);
        T value = parseChoice(words.next(), choices, text);
        words.requireEndOfLine();
        return value;
    }

    /** Returns the choice that the word names. {@code text} gives the word for each choice. */
    static <T> T parseChoice(Word word, T[] choices, Function<T, String> text) throws CexException {
        for (T value : choices) {
            if (word.is(text.apply(value))) {
                return value;
            }
        }
        throw word.unexpected(Arrays.stream(choices).map(text).collect(Collectors.joining(" or ")));
    }
}
