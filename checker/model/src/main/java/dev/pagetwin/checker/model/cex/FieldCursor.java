package dev.pagetwin.checker.model.cex;

import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Reads the fields of a counterexample file for the {@link CexParser}. A field is a line that begins with its name,
 * such as {@code design mte}. The fields must come in the order of {@link #NAMES}, so each call reads the next field.
 */
final class FieldCursor {
    static final List<String> NAMES = List.of(
            "id", "title", "design", "bug", "bounds", "profile", "compare", "verdict", "breaks", "minimal", "source",
            "diverge", "harm", "why");

    private final LineCursor lines;

    /** The index in {@link #NAMES} of the field that comes next. */
    private int nextIndex;

    FieldCursor(LineCursor lines) {
        this.lines = lines;
    }

    /** The words of the next field, after its name. */
    WordCursor next() throws CexException {
        String name = NAMES.get(nextIndex);
        String expected = "field " + name;
        Line line = lines.next(expected);
        WordCursor words = line.words();
        Word firstWord = words.next();
        boolean isIndented = !line.text().isEmpty() && firstWord.offset() > 0;
        if (isIndented) {
            throw line.error(0, "a space", expected);
        }
        if (!firstWord.is(name)) {
            int foundIndex = NAMES.indexOf(firstWord.text());
            if (foundIndex < 0) {
                throw firstWord.unexpected(expected);
            }
            boolean isRepeated = foundIndex < nextIndex;
            throw firstWord.unexpected((isRepeated ? "a second field " : "field ") + firstWord.text(), expected);
        }
        nextIndex++;
        return words;
    }

    /** Whether the file has the optional field that is due next. If not, the cursor moves on to the following name. */
    boolean hasOptionalField() {
        boolean present = lines.nextStartsWith(NAMES.get(nextIndex) + " ");
        if (!present) {
            nextIndex++;
        }
        return present;
    }

    /** Reads the next field, whose value is a name. {@code expected} describes the value, for an error message. */
    String readName(String expected) throws CexException {
        WordCursor words = next();
        String name = parseName(words.next(), expected);
        words.requireEndOfLine();
        return name;
    }

    /** Reads the next field, whose value names a design (an implementation under test). */
    String readDesignName() throws CexException {
        WordCursor words = next();
        Word word = words.next();
        if (!CexTextRules.isDesignName(word.text())) {
            throw word.unexpected(
                    "the name of a design (a-z, 0-9, - and ., at most " + CexLimits.MAX_NAME_LENGTH + ")");
        }
        words.requireEndOfLine();
        return word.text();
    }

    /** Returns the word's text, if it is a valid name. */
    static String parseName(Word word, String expected) throws CexException {
        if (!CexTextRules.isName(word.text())) {
            throw word.unexpected(expected + " (a-z, 0-9 and -, at most " + CexLimits.MAX_NAME_LENGTH + ")");
        }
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

    /** Reads the next field, whose value is free text. */
    String readFreeText(String expected) throws CexException {
        Word phrase = next().restAsPhrase();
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

    /** Reads the next field, whose value is one of {@code choices}. {@code text} gives the word for each choice. */
    <T> T readChoice(T[] choices, Function<T, String> text) throws CexException {
        WordCursor words = next();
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
