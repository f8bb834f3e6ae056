package dev.pagetwin.checker.linux.replay;

import dev.pagetwin.checker.linux.cex.KernelCex;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;

/** A counterexample in either format that a whole kernel can replay. */
public sealed interface KernelInput {

    String name();

    /** As a file has it. */
    String text();

    /** A program of system calls. */
    record Calls(String name, KernelCex cex) implements KernelInput {
        @Override
        public String text() {
            return cex.print();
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
