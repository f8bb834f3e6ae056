package dev.pagetwin.checker.linux.search;

/**
 * What a transition was the first to do, with the most valuable first. The {@link Corpus} ranks its transitions by
 * this.
 */
enum Novelty {
    /**
     * A new path through the patch, a new difference from the base, or new code in a changed function. For a call that
     * has nothing to do with the patch, any new code.
     */
    NEW_PATH,
    /** A known path with a new type of call, or from a simpler state. */
    NEW_CALL,
    /** A known path through the patch, with other code in the rest of the changed functions. */
    NEW_CONTEXT,
    /**
     * A known path with new arguments, a new property of the start state, a new previous call, or new code elsewhere.
     */
    NEW_DETAIL,
    /** Known code or a known property of the start state, together with a new type of call. */
    NEW_COMBINATION
}
