package dev.pagetwin.checker.linux.search.replay;

import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A saved counterexample that is to be replayed on a real kernel. There are two formats: {@link Calls} holds system
 * calls on which a kernel has failed, and {@link Steps} holds steps on which pagetwin's Java model has failed.
 */
public sealed interface KernelInput {

    /** The name of the file, for reports. */
    String name();

    /** Returns the counterexample in the text format of its file. */
    String text();

    /** Returns the kernel's failure that the file records. Null for {@link Steps}, which record none. */
    default @Nullable Failure recordedFailure() {
        return null;
    }

    /**
     * Whether the counterexample's last step stands for one of these kernel functions. The last step is the one at
     * which the bug shows. Always false for {@link Calls}.
     */
    default boolean lastStepModelsOneOf(Set<String> functions) {
        return false;
    }

    /** A counterexample that was found on a real kernel: a program of system calls. */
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

    /** A counterexample that was found in the Java model: a list of the model's steps, each an {@link Op}. */
    record Steps(String name, Counterexample cex) implements KernelInput {
        @Override
        public String text() {
            return Counterexamples.print(cex);
        }

        @Override
        public boolean lastStepModelsOneOf(Set<String> functions) {
            List<Op> ops = cex.ops();
            if (ops.isEmpty()) {
                return false;
            }
            Op lastOp = ops.getLast();
            return functions.contains(Ops.kindOf(lastOp).kernelFunction());
        }
    }
}
