package dev.pagetwin.checker.linux.search;

/**
 * What a transition was the first to do, with the most valuable first. It decides the rank of the transition in the
 * {@link Corpus}. For <em>path</em> and <em>context</em>, see {@link Reach}. A <em>value</em> is one property of a
 * start state.
 */
enum Novelty {
    /** A new path through the patch, a new difference from the base, or new code in a changed function. */
    NEW_PATH,
    /** A known path with a new type of call, or from a simpler state. */
    NEW_CALL,
    /** A known path with another path through the rest of the changed functions. */
    NEW_CONTEXT,
    /** A known path with new arguments, a new value or previous call, or new code elsewhere. */
    NEW_DETAIL,
    /** A known context or value with a new type of call. */
    NEW_COMBINATION
}
