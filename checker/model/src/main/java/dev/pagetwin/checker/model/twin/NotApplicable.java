package dev.pagetwin.checker.model.twin;

/** A design cannot be tested on a machine. The message gives the reason. */
public final class NotApplicable extends Exception {
    private static final long serialVersionUID = 1;

    public NotApplicable(String reason) {
        super(reason);
    }
}
