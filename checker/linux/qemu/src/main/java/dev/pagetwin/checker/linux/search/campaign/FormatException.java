package dev.pagetwin.checker.linux.search.campaign;

/** Saved data cannot be used. The message is one line that says why. */
final class FormatException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public FormatException(String message) {
        super(message);
    }
}
