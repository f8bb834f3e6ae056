package dev.pagetwin.checker.model.twin;

/** Steps that have failed on one of pagetwin's own designs do not fail again. */
public final class NotRepeated extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    NotRepeated(Design design) {
        super("a failure of " + design.name() + " does not repeat");
    }
}
