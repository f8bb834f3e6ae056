package dev.pagetwin.checker.bench.mutation;

/** The techniques that can kill a mutant, in the order in which they are tried. */
enum Killer {
    /** A committed counterexample no longer reproduces as recorded. */
    REPLAY("replay"),
    /** Specification and implementation diverge in a random test. */
    LOCKSTEP("lockstep"),
    /** A random test breaks an invariant or the implementation's self-check, without a divergence. */
    INVARIANT("invariants"),
    /** Exhaustive search of a small preset finds a divergence or a broken invariant. */
    EXHAUSTIVE("exhaustive"),
    /** The mutant times out or runs out of memory. */
    ENDLESS("endless"),
    /** The mutant survived. */
    NONE("survived");

    private final String heading;

    Killer(String heading) {
        this.heading = heading;
    }

    /** The heading of this killer's column. */
    String heading() {
        return heading;
    }
}
