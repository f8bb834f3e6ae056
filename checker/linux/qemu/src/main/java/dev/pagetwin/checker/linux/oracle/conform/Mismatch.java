package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.litmus.plan.PlanLimit;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.Set;

/** A difference between Linux and the model after the same calls. */
sealed interface Mismatch permits PageMismatch, Mismatch.LinuxFailure {
    /** The difference shows after the last call. */
    Program program();

    String title();

    Set<PlanLimit> limitsMet();

    /** Linux itself has failed, as by a crash or lost data. {@code failure} is the title. */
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
