package dev.pagetwin.checker.model.guard;

/** The cause of the exception that reports a leak in a C design: a heap block that is unreachable and not freed. */
public final class LostMemory extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public LostMemory() {
        super("memory was lost");
    }
}
