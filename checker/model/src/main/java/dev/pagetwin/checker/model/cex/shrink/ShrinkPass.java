package dev.pagetwin.checker.model.cex.shrink;

/** One of the {@link Minimiser}'s ways to edit a failing run. Its candidates depend only on the best run so far. */
@FunctionalInterface
interface ShrinkPass {
    /** Returns whether any candidate was accepted. */
    boolean run(BestRun best);
}
