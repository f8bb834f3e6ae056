package dev.pagetwin.checker.model.harm;

import dev.pagetwin.spec.invariant.Liveness;

/** The sentences of a report for those harms that no invariant or monitor describes. */
final class Harms {
    /** The property name for a harm that violates no particular rule, but differs from the specification. */
    private static final String AGREEMENT = "Agreement";

    private Harms() {}

    /** A livelock: the step is retried from an unchanged state. */
    static Harm livelock(String step) {
        return describeHarm(step, " retries forever");
    }

    /**
     * The effect of violating a {@link Liveness} property. There are two: every call can finish, and all memory can be
     * freed in the end.
     */
    static Harm stalled(String property) {
        boolean hangs = property.equals(Liveness.CALLS_FINISH.property());
        return Harm.Event.of(property, hangs ? "a task hangs" : "memory leaks at teardown");
    }

    /** A wrong value returned to user space. */
    static Harm wrongResult(String call, String expected, String answer) {
        return describeHarm(call, " should return ", expected, ", but returns ", answer);
    }

    /** A step has taken a page away, although someone else still holds a reference to it. */
    static Harm stolenPage(String step) {
        return describeHarm(step, " takes away a page that is still referenced");
    }

    /** A step has accessed a page, although the PTE does not permit that. Copy-on-write relies on the PTE. */
    static Harm ignoredPte(String step) {
        return describeHarm(step, " ignores the protection of a page");
    }

    /** A harm with the property {@link #AGREEMENT}. The words and ids of {@code phrase} are joined to a sentence. */
    static Harm.Event describeHarm(Object... phrase) {
        return Harm.Event.of(AGREEMENT, phrase);
    }
}
