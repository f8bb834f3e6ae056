package dev.pagetwin.checker.model.explore.engine;

import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Computes the successors of a state. Not thread-safe. The successors and their order must depend only on the loaded
 * state. With symmetry reduction, the key identifies the equivalence class; the payload is either its canonical
 * representative or the actual successor, and the engine keeps the first to arrive.
 */
public interface Expander {
    /** Emits the initial states; their actions are ignored. */
    void emitInitialStates(Sink sink);

    void load(long[] words, int from, int length);

    /** A property that the loaded state violates, or null. A violating state is not expanded. */
    @Nullable
    String violation();

    void expand(Sink sink);
}
