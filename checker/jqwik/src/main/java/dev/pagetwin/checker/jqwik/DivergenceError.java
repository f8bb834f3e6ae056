package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.spec.op.Op;
import java.util.List;

/** A chain on which the design and the specification disagree. {@link CounterexampleHook} makes a file of it. */
final class DivergenceError extends AssertionError {
    private static final long serialVersionUID = 1;

    final transient Scenario scenario;
    final transient List<Op> ops;
    final transient Divergence divergence;

    DivergenceError(Scenario scenario, List<Op> ops, Divergence divergence) {
        super(scenario.design().name() + " " + divergence.summary());
        this.scenario = scenario;
        this.ops = ops;
        this.divergence = divergence;
    }
}
