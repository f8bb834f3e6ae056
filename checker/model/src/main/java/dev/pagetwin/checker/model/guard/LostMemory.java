package dev.pagetwin.checker.model.guard;

/** The cause of an exception with which a design's allocator reports memory that nothing refers to. */
public final class LostMemory extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public LostMemory() {
        super("memory was lost");
    }
}
