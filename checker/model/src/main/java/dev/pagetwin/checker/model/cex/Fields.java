package dev.pagetwin.checker.model.cex;

import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Reads the fields of a counterexample file for the {@link Parser}. A field is a line that begins with its name, such
 * as {@code design mte}. The fields must come in the order of {@link #NAMES}, so each call reads the next field.
 */
final class Fields {
    static final List<String> NAMES = List.of(
            "id", "title", "design", "bug", "bounds", "profile", "compare", "verdict", "breaks", "minimal", "source",
            "diverge", "harm", "why");

    private final Lines lines;

    /** The index in {@link #NAMES} of the field that comes next. */
    private int nextIndex;

    Fields(Lines lines) {
        this.lines = lines;
    }

    /** The words of the next field, after its name. */
    Words next() throws CexException {
        String name = NAMES.get(nextIndex);
        String expected = "field " + name;
        Line line = lines.next(expected);
        Words words = line.words();
        Word head = words.next();
        boolean isIndented = !line.text().isEmpty() && head.at() > 0;
        if (isIndented) {
            throw line.error(0, "a space", expected);
        }
        if (!head.is(name)) {
            int foundIndex = NAMES.indexOf(head.text());
            String found = (foundIndex < nextIndex ? "a second field " : "field ") + head.text();
            throw foundIndex < 0 ? head.unexpected(expected) : head.unexpected(found, expected);
        }
        nextIndex++;
        return words;
    }

    /** Whether the next, optional field is present. Advances past it if absent. */
    boolean isThere() {
        boolean present = lines.at(NAMES.get(nextIndex) + " ");
        if (!present) {
            nextIndex++;
        }
        return present;
    }

    /** Reads the next field, whose value is a name. {@code expected} describes the value, for an error message. */
    String name(String expected) throws CexException {
        Words words = next();
        String name = name(words.next(), expected);
        words.end();
        return name;
    }

    /** Reads the next field, whose value is the name of a design. */
    String design() throws CexException {
        Words words = next();
        Word word = words.next();
        if (!Texts.isDesign(word.text())) {
            throw word.unexpected("the name of a design (a-z, 0-9, - and ., at most " + Texts.NAME + ")");
        }
        words.end();
        return word.text();
    }

    /** Validates a token as a name. */
    static String name(Word word, String expected) throws CexException {
        if (!Texts.isName(word.text())) {
            throw word.unexpected(expected + " (a-z, 0-9 and -, at most " + Texts.NAME + ")");
        }
        return word.text();
    }

    static String preset(Word word) throws CexException {
        if (!Texts.isPreset(word.text())) {
            throw word.unexpected("the name of a preset (a-z, 0-9, - and +, at most " + Texts.NAME + ")");
        }
        return word.text();
    }

    /** Reads the next field, whose value is free text. */
    String text(String expected) throws CexException {
        Word phrase = next().phrase();
        if (phrase.isEnd()) {
            throw phrase.unexpected(expected);
        }
        bounded(phrase, Texts.length(phrase.text()));
        return phrase.text();
    }

    /** Rejects a value too long for a canonical line. */
    static void bounded(Word value, int length) throws CexException {
        if (length > Texts.VALUE) {
            throw value.unexpected(length + " characters", "at most " + Texts.VALUE);
        }
    }

    /** Reads the next field, whose value is one of {@code choices}. {@code text} gives the word for each choice. */
    <T> T choice(T[] choices, Function<T, String> text) throws CexException {
        Words words = next();
        T value = choice(words.next(), choices, text);
        words.end();
        return value;
    }

    /** Parses a token as one of the given values. */
    static <T> T choice(Word word, T[] choices, Function<T, String> text) throws CexException {
        for (T value : choices) {
            if (word.is(text.apply(value))) {
                return value;
            }
        }
        throw word.unexpected(Arrays.stream(choices).map(text).collect(Collectors.joining(" or ")));
    }
}
