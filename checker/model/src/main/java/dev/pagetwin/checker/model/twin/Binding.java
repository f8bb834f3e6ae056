package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.path.shared.FailNth;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.state.Id;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs an operation of the specification on the implementation, by calling the matching method of its kernel. There is
 * one binding for each kind of {@link Op}, except the bulk steps, which {@link BulkCalls} runs.
 *
 * <p>The method is found by name, through a field of {@link Kernel}: the operation {@code Reclaim.Unmap} is bound to
 * {@code kernel.reclaim.unmap}, and {@code Mmap} to {@code kernel.mmap.mmap}. For speed, {@code BindingCompiler}
 * generates a subclass for each kind at run time.
 */
public abstract class Binding {
    private static final ClassValue<Binding> BY_TYPE = new ClassValue<>() {
        @Override
        protected Binding computeValue(Class<?> type) {
            return BindingCompiler.compile(type);
        }
    };

    Binding() {}

    /**
     * The binding for the operation's class. If the operation is wrapped in a {@link Raced}, which adds a concurrent
     * action of another CPU, the wrapped operation counts.
     *
     * @throws IllegalStateException if the operation has no matching method
     */
    public static Binding forOperation(Op op) {
        return BY_TYPE.get(Raced.withoutRace(op).getClass());
    }

    /**
     * Restarts the {@link HangDetector}, which aborts an endless loop, and calls the kernel's method with the
     * operation's arguments. A {@link Raced} wrapper is ignored. Returns the method's {@code ResultCode}.
     */
    final long callWithHangDetection(Kernel kernel, Op op) {
        HangDetector.resetBudget(kernel.geometry());
        return call(kernel, Raced.withoutRace(op));
    }

    /** Calls the method. Unlike {@link #callWithHangDetection}, this does not restart the {@link HangDetector}. */
    abstract long call(Kernel kernel, Op op);

    /**
     * Checks that the kernel rejects the same operations as the specification, for the same reasons. The kernel is
     * called only with the operations that the specification rejects.
     *
     * @param from the first index of {@code ops} to check
     * @param to the index after the last to check
     * @param spec the specification's current state
     * @param reasons receives, for each operation, the ordinal of the specification's {@link Rejection}, or {@link
     *     QuickChecks#NOT_REJECTED} if the specification accepts it
     * @return whether the kernel gave the same rejections; if not, {@code reasons} is incomplete
     */
    abstract boolean rejectsAlike(Kernel kernel, Op[] ops, int from, int to, Machine spec, int[] reasons);

    // ---- conversions that the generated subclasses call

    /** The ordinal of a rejection, or {@link QuickChecks#NOT_REJECTED} if there is none. */
    static int ordinal(@Nullable Rejection reason) {
        return reason == null ? QuickChecks.NOT_REJECTED : reason.ordinal();
    }

    /** Whether an allocation failure is to be injected. For a kernel method that takes this as a boolean. */
    static boolean fails(Op.Alloc alloc) {
        return alloc.injects();
    }

    /**
     * Says which allocations are to fail: the nth, and if {@code lasting}, all later ones. For a kernel method that
     * allocates several times.
     */
    static FailNth failNth(Op.Alloc alloc) {
        return alloc.injects() ? new FailNth(alloc.nth(), alloc.lasting()) : FailNth.NEVER;
    }

    /** Converts the id of a process, page or slot to the number that the implementation uses. */
    static int index(@Nullable Id id) {
        return id == null ? Kernel.NONE : id.index();
    }
}
