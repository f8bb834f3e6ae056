package dev.pagetwin.checker.model.cex.shrink;

/** The steps that were given to the {@link Minimiser} do not fail as they should. */
public final class NoFailureToShrink extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    NoFailureToShrink(String message) {
        super(message);
    }
}
