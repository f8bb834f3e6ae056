package dev.pagetwin.checker.linux.search.campaign;

/** Saved data cannot be used. The message is one line that says what was found and what was expected. */
public final class FormatException extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private static final int SHOWN = 200;

    public FormatException(String message) {
        super(message);
    }

    /** Truncates untrusted text and replaces non-printable characters, for use in a message. */
    public static String shown(String text) {
        String plain = text.replaceAll("[^\\x20-\\x7e]", "?");
        return plain.length() <= SHOWN ? plain : plain.substring(0, SHOWN) + "...";
    }
}
