package dev.pagetwin.checker.linux.series.reuse;

/** An object cannot be reused: it is affected by a change, or has something that this package does not understand. */
public final class MustCompile extends Exception {
    private static final long serialVersionUID = 1;

    public MustCompile(String reason) {
        super(reason);
    }
}
