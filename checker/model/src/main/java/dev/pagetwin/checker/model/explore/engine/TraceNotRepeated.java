package dev.pagetwin.checker.model.explore.engine;

/** The steps to a violation gave other states, or no violation, when they were taken again. */
public final class TraceNotRepeated extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    TraceNotRepeated(String message) {
        super(message);
    }
}
