package dev.pagetwin.checker.model.explore.engine;

/** Receives the successors, violations and counts that an {@link Expander} emits. */
public interface Sink {
    /** A successor of a model whose states are their own keys. */
    void successor(int action, long key);

    /**
     * A successor with its payload, which is copied.
     *
     * @param hi the upper half of a fingerprint; ignored if keys are exact
     * @param lo the lower half of a fingerprint, or the exact key
     */
    void successor(int action, long hi, long lo, long[] words, int from, int length);

    /** A transition that leads back to the loaded state. */
    void selfLoop(int action);

    /** Reports a transition that violates a property, regardless of its target state. */
    void violatingTransition(int action, String property);

    /**
     * Reports that the loaded state violates a progress property. The search goes on, and gives the first such state as
     * its result only if it finds no other violation, since that would name the cause more exactly.
     */
    void stateStalls(String property);

    /** Increments one of {@link Model#counters()}. */
    void count(int counter);
}
