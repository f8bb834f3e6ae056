package dev.pagetwin.checker.linux.triage.repro;

/** A failure gets no short reproducer. The message is a clause that says why. */
final class NoShortReproducer extends Exception {
    private static final long serialVersionUID = 1L;

    NoShortReproducer(String reason) {
        super(reason);
    }
}
