package dev.pagetwin.checker.common.host;

/** A tool or file on the host is missing or wrong; the message is one line for the user. */
public class SetupException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public SetupException(String message) {
        super(message);
    }

    public SetupException(String message, Throwable cause) {
        super(message, cause);
    }
}
