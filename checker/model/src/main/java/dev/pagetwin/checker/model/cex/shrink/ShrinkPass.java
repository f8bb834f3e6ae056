package dev.pagetwin.checker.model.cex.shrink;

/**
 * One of the {@link Minimiser}'s ways to edit a failing run, such as removing steps. A pass offers each edited run, a
 * <em>candidate</em>, to the {@link BestRun}. The candidates depend only on the best run so far.
 */
@FunctionalInterface
interface ShrinkPass {
    /** Tries candidates; returns whether any was accepted. */
    boolean run(BestRun best);
}
