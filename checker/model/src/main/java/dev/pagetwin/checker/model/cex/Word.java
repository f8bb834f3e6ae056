package dev.pagetwin.checker.model.cex;

/** A token and its position. The empty token marks the end of the line. */
record Word(Line line, int at, String text) {
    private static final int QUOTED = 40;

    boolean isEnd() {
        return text.isEmpty();
    }

    boolean is(String other) {
        return text.equals(other);
    }

    /** The suffix from this offset. */
    Word from(int offset) {
        return new Word(line, at + offset, text.substring(offset));
    }

    /** A parse error at this token. */
    CexException not(String expected) {
        return line.error(at, found(), expected);
    }

    /** A parse error with a custom description of this token. */
    CexException not(String found, String expected) {
        return line.error(at, found, expected);
    }

    /** The token as quoted in errors. */
    String found() {
        if (text.isEmpty()) {
            return line.text().isEmpty() ? "an empty line" : "the end of the line";
        }
        boolean fits = Texts.length(text) <= QUOTED;
        return "'" + (fits ? text : text.substring(0, text.offsetByCodePoints(0, QUOTED)) + "...") + "'";
    }

    /** Parses a decimal number in the inclusive range, without sign or leading zeros. */
    int number(int least, int most) throws CexException {
        boolean digits = text.matches("0|[1-9][0-9]{0,8}");
        int value = digits ? Integer.parseInt(text) : -1;
        if (value < least || value > most) {
            throw not("a number from " + least + " to " + most);
        }
        return value;
    }
}
