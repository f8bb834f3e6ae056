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
 * Calls the kernel's method for one kind of {@link Op}, found by name: {@code Reclaim.Unmap} is bound to
 * {@code kernel.reclaim.unmap}. For speed, {@code BindingCompiler} generates a subclass for each kind at run time.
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
     * For a {@link Raced}, the wrapped operation counts.
     *
     * @throws IllegalStateException if the operation has no matching method
     */
    public static Binding forOperation(Op op) {
        return BY_TYPE.get(Raced.withoutRace(op).getClass());
    }

    /** Returns the method's {@code ResultCode}. A {@link Raced} wrapper is ignored. */
    final long callWithHangDetection(Kernel kernel, Op op) {
        HangDetector.resetBudget(kernel.geometry());
        return call(kernel, Raced.withoutRace(op));
    }

    /** Does not restart the {@link HangDetector}. */
    abstract long call(Kernel kernel, Op op);

    /**
     * Whether the kernel rejects what the specification rejects among {@code ops[from..to)}, for the same reasons.
     *
     * @param reasons gets each rejection's ordinal, or {@link QuickChecks#NOT_REJECTED}. Incomplete if this returns
     *     false
     */
    abstract boolean rejectsAlike(Kernel kernel, Op[] ops, int from, int to, Machine spec, int[] reasons);

    // ---- conversions that the generated subclasses call

    static int ordinal(@Nullable Rejection reason) {
        return reason == null ? QuickChecks.NOT_REJECTED : reason.ordinal();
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
