package dev.pagetwin.checker.model.harm;

import dev.pagetwin.spec.invariant.Liveness;

/** The sentences of a report for those harms that no invariant or monitor describes. */
final class Harms {
    /** The property name for a harm that violates no particular rule, but differs from the specification. */
    private static final String AGREEMENT = "Agreement";

    private Harms() {}

    static Harm livelock(String step) {
        return describeHarm(step, " retries forever");
    }

    static Harm stalled(String property) {
        boolean hangs = property.equals(Liveness.CALLS_FINISH.property());
        return Harm.Event.of(property, hangs ? "a task hangs" : "memory leaks at teardown");
    }

    static Harm wrongResult(String call, String expected, String answer) {
        return describeHarm(call, " should return ", expected, ", but returns ", answer);
    }

    static Harm stolenPage(String step) {
        return describeHarm(step, " takes away a page that is still referenced");
    }

    static Harm ignoredPte(String step) {
        return describeHarm(step, " ignores the protection of a page");
    }

    static Harm.Event describeHarm(Object... phrase) {
        return Harm.Event.of(AGREEMENT, phrase);
    }
}
