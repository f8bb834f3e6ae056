package dev.pagetwin.checker.model.twin;

import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.RepError;
import dev.pagetwin.impl.bulk.Bulk;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks a model kernel against the specification after a whole call of many steps. Unlike {@link StepChecker} it sees
 * no hardware events, because a listener makes {@link Bulk} fall back to single steps.
 */
public final class CallChecker {
    private final Kernel kernel;
    private final StepChecker checker;

    /** Leaves the kernel without a hardware event listener. */
    public CallChecker(Kernel kernel, Bounds bounds) {
        this.kernel = kernel;
        checker = new StepChecker(kernel, bounds);
        kernel.setListener(null);
    }

    /** A single step as a call for {@link #checkResult}. */
    public static ToLongFunction<Kernel> asCall(Op op) {
        return kernel -> Binding.of(op).ask(kernel, op);
    }

    /**
     * Runs a call on the kernel, and compares its result with the specification's.
     *
     * @param call returns the kernel's result code
     * @param number the call's number, from 1
     * @return the divergence, or null
     */
    public @Nullable Divergence checkResult(ToLongFunction<Kernel> call, Result expected, int number) {
        try {
            Result result = Abstraction.result(call.applyAsLong(kernel));
            if (result.equals(expected)) {
                return null;
            }
            return failure(FailureClass.DIVERGENCE, number, new Difference("result", expected.text(), result.text()));
        } catch (RuntimeException | AssertionError e) {
            return crash(e, number);
        }
    }

    /** Compares the states after call {@code number}. Returns the divergence, or null. */
    public @Nullable Divergence checkState(Machine spec, int number) {
        if (checker.isConsistent(spec)) {
            return null;
        }
        try {
            kernel.checkRep();
            return new Divergence(FailureClass.DIVERGENCE, number, differences(spec), List.of());
        } catch (RepError e) {
            return failure(
                    FailureClass.REPRESENTATION,
                    number,
                    new Difference("representation", "consistent", String.valueOf(e.getMessage())));
        } catch (RuntimeException | AssertionError e) {
            return crash(e, number);
        }
    }

    /** The invariants that the state after call {@code number} violates, or null if all hold. */
    public @Nullable Divergence checkInvariants(Machine spec, int number) {
        List<String> broken = checker.oracle().judge(spec);
        return broken.isEmpty() ? null : new Divergence(FailureClass.INVARIANT, number, List.of(), broken);
    }

    private List<Difference> differences(Machine spec) {
        ReferenceCounts counts = new ReferenceCounts(spec.bounds());
        counts.count(spec);
        List<Difference> differences = new ArrayList<>(TreeDiff.between(spec, checker.implMachine(spec)));
        differences.addAll(TreeDiff.between(counts.accounting(), checker.implAccounting(spec)));
        return differences;
    }

    private static Divergence crash(Throwable thrown, int number) {
        return failure(FailureClass.CRASH, number, new Difference("exception", "none", Thrown.text(thrown)));
    }

    private static Divergence failure(FailureClass kind, int number, Difference difference) {
        return new Divergence(kind, number, List.of(difference), List.of());
    }
}
