package dev.pagetwin.checker.linux.search.replay;

import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.List;
import java.util.Set;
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

    /**
     * Whether the last step, at which the file's bug shows, models one of these kernel functions. False for system
     * calls.
     */
    default boolean lastStepModelsOneOf(Set<String> functions) {
        return false;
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

        @Override
        public boolean lastStepModelsOneOf(Set<String> functions) {
            List<Op> ops = cex.ops();
            return !ops.isEmpty()
                    && functions.contains(Ops.kindOf(ops.get(ops.size() - 1)).kernelFunction());
        }
    }
}
