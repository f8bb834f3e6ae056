package dev.pagetwin.checker.common.report;

/** Escapes invisible characters for HTML reports. */
public final class Text {
    private Text() {}

    /** Replaces control and formatting characters, such as bidi overrides, with their code points. */
    public static String escapeInvisible(String text) {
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
            if (hidden) {
                out.append(String.format("<U+%04X>", c));
            } else {
                out.appendCodePoint(c);
            }
        });
        return out.toString();
    }
}
