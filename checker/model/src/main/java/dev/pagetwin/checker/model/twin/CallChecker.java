package dev.pagetwin.checker.model.twin;

import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.bulk.Bulk;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import java.util.List;
import java.util.function.ToLongFunction;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks a model kernel against the specification after a whole call of many steps. Unlike {@link StepChecker} it sees
 * no hardware events, because a listener makes {@link Bulk} fall back to single steps.
 */
public final class CallChecker {
    private final Kernel kernel;
    private final Implementation impl;
    private final QuickChecks quick;
    private final Oracle oracle = new Oracle();

    /** Leaves the kernel without a hardware event listener. */
    public CallChecker(Kernel kernel, Bounds bounds) {
        this.kernel = kernel;
        impl = new Implementation(kernel, bounds);
        quick = new QuickChecks(impl);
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
            return Divergence.of(number, List.of(new Difference("result", expected.text(), result.text())), List.of());
        } catch (RuntimeException | AssertionError e) {
            return Divergence.thrown(number, e, List.of());
        }
    }

    /** Compares the states after call {@code number}. Returns the divergence, or null. */
    public @Nullable Divergence checkState(Machine spec, int number) {
        if (quick.isConsistent(spec)) {
            return null;
        }
        try {
            kernel.checkRep();
            return new Divergence(
                    FailureClass.DIVERGENCE, number, impl.differences(spec, impl.observe(spec)), List.of());
        } catch (RuntimeException | AssertionError e) {
            return Divergence.thrown(number, e, List.of());
        }
    }

    /** The invariants that the state after call {@code number} violates, or null if all hold. */
    public @Nullable Divergence checkInvariants(Machine spec, int number) {
        List<String> broken = oracle.judge(spec);
        return broken.isEmpty() ? null : new Divergence(FailureClass.INVARIANT, number, List.of(), broken);
    }
}
