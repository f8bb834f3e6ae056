package dev.pagetwin.checker.linux.replay;

import dev.pagetwin.checker.linux.cex.KernelCex;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import org.checkerframework.checker.nullness.qual.Nullable;

/** A counterexample in either format that a whole kernel can replay. */
public sealed interface KernelInput {

    /** The name of the file, for reports. */
    String name();

    /** The counterexample as a file has it. */
    String text();

    /** The kernel's failure that the file records; null for steps of the specification. */
    default @Nullable Failure recordedFailure() {
        return null;
    }

    /** A program of system calls. */
    record Calls(String name, KernelCex cex) implements KernelInput {
        @Override
        public String text() {
            return cex.print();
        }

        @Override
        public Failure recordedFailure() {
            return cex.finding().failure();
        }
    }

    /** Steps of the step-level specification. */
    record Steps(String name, Counterexample cex) implements KernelInput {
        @Override
        public String text() {
            return Counterexamples.print(cex);
        }
    }
}
