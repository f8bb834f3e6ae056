package dev.pagetwin.checker.model.twin;

/** Steps that have failed do not fail again, and the design has no explanation for that. */
public final class NotRepeated extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    NotRepeated(Design design) {
        super("a failure of " + design.name() + " does not repeat");
    }
}
