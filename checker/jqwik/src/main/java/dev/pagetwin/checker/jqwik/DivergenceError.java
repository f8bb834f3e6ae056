package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.spec.op.Op;
import java.util.List;

/** Steps on which the design and the specification disagree. */
final class DivergenceError extends AssertionError {
    private static final long serialVersionUID = 1;

    final transient ChainSetup setup;
    final transient List<Op> ops;
    final transient Divergence divergence;

    /** A run of pagetwin's engine has no actions. */
    final transient List<String> actions;

    DivergenceError(ChainSetup setup, List<Op> ops, Divergence divergence, List<String> actions) {
        super(setup.design().name() + " " + divergence.summary());
        this.setup = setup;
        this.ops = List.copyOf(ops);
        this.actions = actions;
        this.divergence = divergence;
    }

    boolean isInCleanup() {
        return !actions.isEmpty() && actions.getLast().equals(MmActions.CLEANUP);
    }
}
