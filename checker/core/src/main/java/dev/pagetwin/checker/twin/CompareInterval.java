package dev.pagetwin.checker.twin;

/**
 * The frequency of full comparisons. Other steps compare only the state that they modified.
 *
 * @param states steps between comparisons of the whole specification state
 */
public record CompareInterval(long states) {
    /** A full comparison after every step. */
    public static final CompareInterval WHOLE = new CompareInterval(1);

    /** Incremental comparison with a periodic full one, for an implementation no larger than the specification. */
    public static final CompareInterval TOUCHED = new CompareInterval(50);

    public CompareInterval {
        if (states < 1) {
            throw new IllegalArgumentException("the comparison interval must be at least 1");
        }
    }

    boolean isStates(long step) {
        return step % states == 0;
    }
}
