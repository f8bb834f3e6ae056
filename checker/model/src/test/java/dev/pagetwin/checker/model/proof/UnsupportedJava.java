package dev.pagetwin.checker.model.proof;

/** Refuses Java whose meaning the formulas would not keep. */
final class UnsupportedJava extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final boolean hasLocation;

    UnsupportedJava(String construct) {
        super("the proof cannot translate " + construct);
        hasLocation = false;
    }

    private UnsupportedJava(String location, UnsupportedJava cause) {
        super(location + ": " + cause.getMessage(), cause);
        hasLocation = true;
    }

    static void refuseIf(boolean refused, String construct) {
        if (refused) {
            throw new UnsupportedJava(construct);
        }
    }

    /** Adds a file and line, unless an inner statement has added its own. */
    UnsupportedJava at(String location) {
        return hasLocation ? this : new UnsupportedJava(location, this);
    }
}
