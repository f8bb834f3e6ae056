package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.spec.op.Op;
import java.util.List;

/** Steps on which the design and the specification disagree. {@link CounterexampleHook} makes a file of them. */
final class DivergenceError extends AssertionError {
    private static final long serialVersionUID = 1;

    final transient ChainSetup setup;
    final transient List<Op> ops;
    final transient Divergence divergence;

    /** The actions that took these steps. A run of pagetwin's engine has none. */
    final transient List<String> actions;

    DivergenceError(ChainSetup setup, List<Op> ops, Divergence divergence, List<String> actions) {
        super(setup.design().name() + " " + divergence.summary());
        this.setup = setup;
        this.ops = List.copyOf(ops);
        this.actions = actions;
        this.divergence = divergence;
    }

    /** Whether the last action is the one that reads back and frees all pages. */
    boolean isInCleanup() {
        return !actions.isEmpty() && actions.getLast().equals(MmActions.CLEANUP);
    }
}
