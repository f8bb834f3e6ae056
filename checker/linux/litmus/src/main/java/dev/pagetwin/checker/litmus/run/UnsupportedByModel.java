package dev.pagetwin.checker.litmus.run;

/** Ends a case that the model or the design cannot run. The message is the reason for the SKIP. */
final class UnsupportedByModel extends Exception {
    private static final long serialVersionUID = 1;

    UnsupportedByModel(String feature) {
        super("the model lacks " + feature);
    }
}
