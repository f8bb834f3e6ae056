package dev.pagetwin.checker.model.cex.shrink;

/** One shrinking strategy. Its candidates depend only on the best trace so far. */
@FunctionalInterface
interface ShrinkPass {
    /** Tries candidates; returns whether any was accepted. */
    boolean run(BestRun best);
}
