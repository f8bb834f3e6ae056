package dev.pagetwin.checker.linux.search;

/** What a transition was the first to do, with the most valuable first. */
enum Novelty {
    /**
     * A new path through the patch, difference from the base, or code in a changed function. Elsewhere, any new code.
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
