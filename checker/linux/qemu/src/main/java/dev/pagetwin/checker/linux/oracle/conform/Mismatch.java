package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.litmus.plan.PlanLimit;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.Set;

/**
 * A difference between Linux and the model, after {@link Conformance} has made the same system calls on both. Either
 * their pages differ ({@link PageMismatch}), or Linux has failed ({@link LinuxFailure}).
 */
sealed interface Mismatch permits PageMismatch, Mismatch.LinuxFailure {
    /** The calls. The difference shows after the last call. */
    Program program();

    /** The text by which similar mismatches are grouped. */
    String title();

    /** The known shortcomings of the model that the calls have run into, and that may explain the difference. */
    Set<PlanLimit> limitsMet();

    /**
     * Linux itself has failed, as by a crash or lost data, so there are no pages to compare.
     *
     * @param failure the title of that failure
     */
    record LinuxFailure(Program program, String failure) implements Mismatch {
        @Override
        public String title() {
            return "Linux fails: " + failure;
        }

        @Override
        public Set<PlanLimit> limitsMet() {
            return Set.of();
        }
    }
}
