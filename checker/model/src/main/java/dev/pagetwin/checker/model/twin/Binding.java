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
 * Calls the implementation's method for one kind of the specification's operations.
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
     * The binding of all operations of this one's kind.
     *
     * @throws IllegalStateException if the operation has no matching method
     */
    public static Binding forOperation(Op op) {
        return BY_TYPE.get(Raced.without(op).getClass());
    }

    /** Calls the method with the operation's arguments but without its race, and returns its {@code ResultCode}. */
    final long callWithHangDetection(Kernel kernel, Op op) {
        HangDetector.resetBudget(kernel.geometry());
        return call(kernel, Raced.without(op));
    }

    /** Calls the method. Unlike {@link #callWithHangDetection}, this does not restart the {@link HangDetector}. */
    abstract long call(Kernel kernel, Op op);

    /**
     * Evaluates the guards of the operations {@code from} (inclusive) to {@code to} (exclusive), and calls the kernel
     * with those that are rejected.
     *
     * @param reasons receives the ordinal of each operation's rejection, or {@link QuickChecks#ENABLED}
     * @return whether the kernel gave the same rejections; if not, {@code reasons} is incomplete
     */
    abstract boolean rejectsAlike(Kernel kernel, Op[] ops, int from, int to, Machine spec, int[] reasons);

    // ---- conversions that the generated subclasses call

    /** The ordinal of a rejection, or {@link QuickChecks#ENABLED} if there is none. */
    static int ordinal(@Nullable Rejection reason) {
        return reason == null ? QuickChecks.ENABLED : reason.ordinal();
    }

    /** Converts an allocation argument for a method that only asks whether the allocation is to fail. */
    static boolean fails(Op.Alloc alloc) {
        return alloc.injects();
    }

    /** Converts an allocation argument for a method that allocates several times. */
    static FailNth failNth(Op.Alloc alloc) {
        return alloc.injects() ? new FailNth(alloc.nth(), alloc.lasting()) : FailNth.NEVER;
    }

    /** Converts the id of a process, page or slot to the number that the implementation uses. */
    static int index(@Nullable Id id) {
        return id == null ? Kernel.NONE : id.index();
    }
}
