package dev.pagetwin.checker.model.cex;

import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Reads a counterexample's fields: lines that begin with their name, such as {@code design mte}. */
final class CexFieldReader {
    /** In the order in which a file has them. */
    static final List<String> NAMES = List.of(
            "id", "title", "design", "bug", "bounds", "profile", "compare", "verdict", "breaks", "minimal", "source",
            "diverge", "harm", "why");

    private final LineCursor lines;

    CexFieldReader(LineCursor lines) {
        this.lines = lines;
    }

    boolean isNext(String field) {
        return lines.nextStartsWith(field + " ");
    }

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

    String readName(String field, String expected) throws CexException {
        WordCursor words = read(field);
        Word word = words.next();
        if (!CexTextRules.isName(word.text())) {
            throw word.unexpected(expected + " (a-z, 0-9 and -, at most " + CexLimits.MAX_NAME_LENGTH + ")");
        }
        words.requireEndOfLine();
        return word.text();
    }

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

    static String parsePresetName(Word word) throws CexException {
        if (!CexTextRules.isPresetName(word.text())) {
            throw word.unexpected(
                    "the name of a preset (a-z, 0-9, - and +, at most " + CexLimits.MAX_NAME_LENGTH + ")");
        }
        return word.text();
    }

    String readFreeText(String field, String expected) throws CexException {
        Word phrase = read(field).restAsPhrase();
        if (phrase.isEndOfLine()) {
            throw phrase.unexpected(expected);
        }
        requireFitsOnLine(phrase, CexTextRules.length(phrase.text()));
        return phrase.text();
    }

    static void requireFitsOnLine(Word value, int length) throws CexException {
        if (length > CexLimits.MAX_VALUE_LENGTH) {
            throw value.unexpected(length + " characters", "at most " + CexLimits.MAX_VALUE_LENGTH);
        }
    }

    <T> T readChoice(String field, T[] choices, Function<T, String> text) throws CexException {
        WordCursor words = read(field);
        T value = parseChoice(words.next(), choices, text);
        words.requireEndOfLine();
        return value;
    }

    static <T> T parseChoice(Word word, T[] choices, Function<T, String> text) throws CexException {
        for (T value : choices) {
            if (word.is(text.apply(value))) {
                return value;
            }
        }
        throw word.unexpected(Arrays.stream(choices).map(text).collect(Collectors.joining(" or ")));
    }
}
