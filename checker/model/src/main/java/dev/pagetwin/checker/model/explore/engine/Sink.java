package dev.pagetwin.checker.model.explore.engine;

/** Receives the successors, violations and counts that an {@link Expander} emits. */
public interface Sink {
    /** A successor of a model whose states are their own keys. */
    void successor(int action, long key);

    /**
     * The payload is copied. {@code hi} and {@code lo} are the halves of a fingerprint, or {@code lo} alone is the
     * exact key.
     */
    void successor(int action, long hi, long lo, long[] words, int from, int length);

    void selfLoop(int action);

    /** Reports a transition that violates a property, regardless of its target state. */
    void violatingTransition(int action, String property);

    /** The search goes on, and reports a stall only without another violation, which would name the cause better. */
    void stateStalls(String property);

    void count(int counter);
}
