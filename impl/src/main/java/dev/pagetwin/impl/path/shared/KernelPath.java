package dev.pagetwin.impl.path.shared;

/**
 * The base class of the kernel's code paths. A path holds no state: it reads and changes the kernel through {@link #k}.
 *
 * <p>A public method that is named after an operation of the specification is one atomic step. A step checks its
 * preconditions in the order that the specification has. If one does not hold, it returns the reason and changes
 * nothing. Otherwise it applies its effect and returns a {@link dev.pagetwin.impl.ResultCode}. A method that returns a
 * {@code Rejection} checks preconditions, and returns null if they hold.
 *
 * <p>A step makes no choice of its own. Its caller passes the frame or slot to allocate, or -1 to make the allocation
 * fail.
 *
 * <p>A protected method is a single action or test, so that a seeded bug can override it.
 */
public abstract class KernelPath {
    protected final Core k;

    protected KernelPath(Core k) {
        this.k = k;
    }
}
