package dev.pagetwin.checker.model.cex;

import java.util.List;
import java.util.Map;

/** A token, with its offset in the line for errors. The empty token marks the end of the line. */
public record Word(Line line, int offset, String text) {
    private static final int MAX_QUOTED_LENGTH = 40;

    public boolean isEndOfLine() {
        return text.isEmpty();
    }

    public boolean is(String other) {
        return text.equals(other);
    }

    Word suffixFrom(int start) {
        return new Word(line, offset + start, text.substring(start));
    }

    public CexException unexpected(String expected) {
        return line.error(offset, quoted(), expected);
    }

    public CexException unexpected(String found, String expected) {
        return line.error(offset, found, expected);
    }

    /** Makes an error with any message, for a token that is well-formed but wrong. */
    public CexException mistake(String problem) {
        return line.error(offset, problem);
    }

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

    /** @throws CexException if the key is not among {@code keys}, or is already in {@code values} */
    public void parseKeyValueInto(Map<String, Word> values, List<String> keys) throws CexException {
        // The key is empty if the token has no "=".
        String key = text.substring(0, Math.max(0, text.indexOf('=')));
        if (!keys.contains(key)) {
            throw unexpected(keys.isEmpty() ? "no argument" : "one of " + String.join("=, ", keys) + "=");
        }
        Word earlierValue = values.put(key, suffixFrom(key.length() + 1));
        if (earlierValue != null) {
            throw unexpected("a second " + key + "=", "only one");
        }
    }

    /** Parses a decimal number in the inclusive range, without sign or leading zeros. */
    public int parseNumber(int min, int max) throws CexException {
        boolean isNumber = text.matches("0|[1-9][0-9]{0,8}");
        int value = isNumber ? Integer.parseInt(text) : -1;
        if (value < min || value > max) {
            throw unexpected("a number from " + min + " to " + max);
        }
        return value;
    }
}
