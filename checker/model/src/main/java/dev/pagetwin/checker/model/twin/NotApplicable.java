package dev.pagetwin.checker.model.twin;

/** A machine on which a design cannot be tested. The message gives the reason. */
public final class NotApplicable extends Exception {
    private static final long serialVersionUID = 1;

    public NotApplicable(String reason) {
        super(reason);
    }
}
