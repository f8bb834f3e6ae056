package dev.pagetwin.impl;

/** A violation of the representation invariant: redundant state is inconsistent. The message is one line. */
public final class RepError extends RuntimeException {
    private static final long serialVersionUID = 1;

    public RepError(String message) {
        // The stack would show the check, not the step that broke the state.
        super(message, null, false, false);
    }
}
