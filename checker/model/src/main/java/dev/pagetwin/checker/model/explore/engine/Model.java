package dev.pagetwin.checker.model.explore.engine;

import java.util.List;

/** A transition system to explore. States are encoded as 64-bit words. */
public interface Model {
    /** {@link #payloadWords()} of a model whose states differ in length. */
    int VARIABLE = -1;

    int MAX_ACTIONS = 1 << 12;

    enum Keys {
        /** A collision-free 64-bit key. */
        EXACT(1),
        /** 128 bits of a good hash; see {@link Fingerprint}. */
        FINGERPRINT(2);

        private final int words;

        Keys(int words) {
            this.words = words;
        }

        int words() {
            return words;
        }
    }

    /** The model's name and bounds. */
    String name();

    List<String> actions();

    default List<String> counters() {
        return List.of();
    }

    /** The search ends as incomplete after the first level that takes it beyond this many states. */
    default long maxStates() {
        return Long.MAX_VALUE;
    }

    Keys keys();

    /**
     * The size of a queued state in words: 0 if the state is its own exact key, otherwise a fixed size or
     * {@link #VARIABLE}.
     */
    int payloadWords();

    /** A new expander, for one thread. */
    Expander expander();
}
