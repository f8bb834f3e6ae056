package dev.pagetwin.checker.common.text;

/** Escapes the invisible characters in a text of the user, for all reports. */
public final class Text {
    private Text() {}

    /** Like {@link #escapeInvisible}, but keeps tabs and the ends of lines. */
    public static String escapeWithinLines(String text) {
        return escape(text.replace("\r\n", "\n"), /* kept= */ "\n\t");
    }

    /** Replaces control and formatting characters, such as bidi overrides, with their code points. */
    public static String escapeInvisible(String text) {
        return escape(text, /* kept= */ "");
    }

    private static String escape(String text, String kept) {
        StringBuilder out = new StringBuilder();
        text.codePoints().forEach(c -> {
            int type = Character.getType(c);
            boolean hidden = type == Character.CONTROL
                    || type == Character.FORMAT
                    || type == Character.SURROGATE
                    || type == Character.LINE_SEPARATOR
                    || type == Character.PARAGRAPH_SEPARATOR
                    // Unicode noncharacters; XML forbids some of them.
                    || (c & 0xfffe) == 0xfffe
                    || (c >= 0xfdd0 && c <= 0xfdef);
            if (hidden && kept.indexOf(c) < 0) {
                out.append(String.format("<U+%04X>", c));
            } else {
                out.appendCodePoint(c);
            }
        });
        return out.toString();
    }
}
