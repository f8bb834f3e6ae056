package dev.pagetwin.checker.linux.search.replay;

import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/** A saved counterexample: {@link Calls} on which a kernel has failed, or {@link Steps} on which the Java model has. */
public sealed interface KernelInput {

    String name();

    String text();

    /** Null for {@link Steps}, which record none. */
    default @Nullable Failure recordedFailure() {
        return null;
    }

    /** The bug shows at the last step. Always false for {@link Calls}. */
    default boolean lastStepModelsOneOf(Set<String> functions) {
        return false;
    }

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
