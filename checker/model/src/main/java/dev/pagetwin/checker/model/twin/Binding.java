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
 * Binds a kind of operation to the {@link Kernel} method of the same name: {@code Reclaim.Unmap} to {@code
 * kernel.reclaim.unmap}, {@code Mmap} to {@code kernel.mmap.mmap}. {@code BindingCompiler} writes the subclasses.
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
    public static Binding of(Op op) {
        return BY_TYPE.get(Raced.without(op).getClass());
    }

    /** Calls the method with the operation's arguments but without its race, and returns its {@code ResultCode}. */
    final long ask(Kernel kernel, Op op) {
        HangDetector.begin(kernel.geometry());
        return call(kernel, Raced.without(op));
    }

    /** {@link #ask} without a new limit for the {@link HangDetector}. */
    abstract long call(Kernel kernel, Op op);

    /**
     * Evaluates the guards of the operations {@code from} (inclusive) to {@code to} (exclusive), and calls the kernel
     * with those that are rejected.
     *
     * @param reasons receives the ordinal of each operation's rejection, or {@link QuickChecks#ENABLED}
     * @return whether the kernel gave the same rejections; if not, {@code reasons} is incomplete
     */
    abstract boolean rejectsAlike(Kernel kernel, Op[] ops, int from, int to, Machine spec, int[] reasons);

    // ---- for the subclasses

    static int ordinal(@Nullable Rejection reason) {
        return reason == null ? QuickChecks.ENABLED : reason.ordinal();
    }

    static boolean fails(Op.Alloc alloc) {
        return alloc.injects();
    }

    static FailNth failNth(Op.Alloc alloc) {
        return alloc.injects() ? new FailNth(alloc.nth(), alloc.lasting()) : FailNth.NEVER;
    }

    static int index(@Nullable Id id) {
        return id == null ? Kernel.NONE : id.index();
    }
}
