package dev.pagetwin.checker.model.cex;

import java.util.List;
import java.util.Map;

/**
 * A token of a {@link Line}, with its position for error messages. The empty token marks the end of the line.
 *
 * @param offset the token's offset in the line's text
 */
public record Word(Line line, int offset, String text) {
    private static final int MAX_QUOTED_LENGTH = 40;

    public boolean isEndOfLine() {
        return text.isEmpty();
    }

    public boolean is(String other) {
        return text.equals(other);
    }

    /** The rest of the token from this index in its text. */
    Word suffixFrom(int start) {
        return new Word(line, offset + start, text.substring(start));
    }

    /** A parse error at this token. */
    public CexException unexpected(String expected) {
        return line.error(offset, quoted(), expected);
    }

    /** A parse error with a custom description of this token. */
    public CexException unexpected(String found, String expected) {
        return line.error(offset, found, expected);
    }

    /** An error in a token that is well-formed. */
    public CexException mistake(String problem) {
        return line.error(offset, problem);
    }

    /** The token as quoted in errors. */
    String quoted() {
        if (text.isEmpty()) {
            return line.text().isEmpty() ? "an empty line" : "the end of the line";
        }
        boolean fits = CexTextRules.length(text) <= MAX_QUOTED_LENGTH;
        if (fits) {
            return "'" + text + "'";
        }
        return "'" + text.substring(0, text.offsetByCodePoints(0, MAX_QUOTED_LENGTH)) + "...'";
    }

    /** Adds this {@code key=value} to the values. The key must be one of the keys, and must not repeat. */
    public void assignTo(Map<String, Word> values, List<String> keys) throws CexException {
        String key = text.substring(0, Math.max(0, text.indexOf('=')));
        if (!keys.contains(key)) {
            throw unexpected(keys.isEmpty() ? "no argument" : "one of " + String.join("=, ", keys) + "=");
        }
        if (values.put(key, suffixFrom(key.length() + 1)) != null) {
            throw unexpected("a second " + key + "=", "only one");
        }
    }

    /** Parses a decimal number in the inclusive range, without sign or leading zeros. */
    public int parseNumber(int min, int max) throws CexException {
        boolean digits = text.matches("0|[1-9][0-9]{0,8}");
        int value = digits ? Integer.parseInt(text) : -1;
        if (value < min || value > max) {
            throw unexpected("a number from " + min + " to " + max);
        }
        return value;
    }
}
