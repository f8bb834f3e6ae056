package dev.pagetwin.checker.model.explore.engine;

/** The steps to a violation could not all be taken again, or did not lead to a violation again. */
public final class TraceNotRepeated extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    TraceNotRepeated(String message) {
        super(message);
    }
}
