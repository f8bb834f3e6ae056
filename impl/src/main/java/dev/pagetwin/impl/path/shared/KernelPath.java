package dev.pagetwin.impl.path.shared;

/**
 * The base class of the kernel's code paths. A path holds no state: it reads and changes the kernel through {@link #k}.
 *
 * <p>A public method that is named after an operation of the specification is one atomic <em>step</em>. A step checks
 * its preconditions in the order that the specification has. If one does not hold, it returns the reason as a
 * <em>rejection</em> and changes nothing. Otherwise it applies its effect and returns a
 * {@link dev.pagetwin.impl.ResultCode}. A method that returns a {@code Rejection} checks preconditions, and returns
 * null if they hold.
 *
 * <p>A step makes no choice of its own. Its caller passes the frame or slot to allocate, or -1 to make the allocation
 * fail.
 *
 * <p>A protected method is a single action or test. It is a method of its own so that a <em>seeded bug</em>, a
 * deliberately wrong subclass that the checker must catch, can override it.
 */
public abstract class KernelPath {
    /** The kernel: its state, the arch hooks and the shared helpers. */
    protected final Core k;

    protected KernelPath(Core k) {
        this.k = k;
    }
}
