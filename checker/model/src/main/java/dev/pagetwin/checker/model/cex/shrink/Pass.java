package dev.pagetwin.checker.model.cex.shrink;

/** One shrinking strategy. Its candidates depend only on the best trace so far. */
@FunctionalInterface
interface Pass {
    /** Tries candidates; returns whether any was accepted. */
    boolean run(ShortestRun best);
}
