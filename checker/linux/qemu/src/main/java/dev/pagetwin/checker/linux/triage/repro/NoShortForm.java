package dev.pagetwin.checker.linux.triage.repro;

/** A failure gets no short reproducer. The message is a clause that says why. */
final class NoShortForm extends Exception {
    private static final long serialVersionUID = 1L;

    NoShortForm(String reason) {
        super(reason);
    }
}
