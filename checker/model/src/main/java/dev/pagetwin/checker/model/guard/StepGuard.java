package dev.pagetwin.checker.model.guard;

import java.util.function.LongSupplier;

/** Watches the locks of one instance of a design while it takes a step. */
public interface StepGuard {
    /** @throws LockRules.Violation if the design breaks one of the {@link LockRules} */
    long runGuarded(LongSupplier step);
}
