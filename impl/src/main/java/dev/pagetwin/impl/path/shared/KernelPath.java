package dev.pagetwin.impl.path.shared;

/**
 * A kernel code path. A public method is one atomic step: it checks its preconditions in order, applies its effect and
 * returns a {@link dev.pagetwin.impl.ResultCode}. A protected method is a single action that a seeded bug can override.
 */
public abstract class KernelPath {
    /** The kernel state and shared helpers. */
    protected final Core k;

    protected KernelPath(Core k) {
        this.k = k;
    }
}
