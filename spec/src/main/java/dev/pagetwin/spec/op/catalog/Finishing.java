package dev.pagetwin.spec.op.catalog;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.op.Actor;
import dev.pagetwin.spec.op.Ends;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.fork.ForkCopy;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.Readahead;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.op.swap.Unuse;
import dev.pagetwin.spec.op.tagstorage.Storage;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Pfn;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Defines the steps by which the kernel finishes what has been started. The progress check requires that these steps
 * alone lead from every state to an idle one, in which no call, reclaim, migration or swapoff is in progress.
 *
 * <p>New system calls, signals and injected failures do not count as finishing steps. They could end an endless retry,
 * and so would hide it.
 */
public final class Finishing {
    /**
     * Steps that finish nothing themselves, but are needed by other work. Swapoff needs the first three to empty its
     * device. A reservation of tag storage needs migration to move the data out of a block.
     */
    private static final Set<Class<? extends Op>> EMPTYING = Set.of(
            Readahead.class,
            Unuse.class,
            Shmem.Unuse.class,
            Migrate.Isolate.class,
            Migrate.Unmap.class,
            Migrate.Copy.class);

    private Finishing() {}

    /** All finishing steps within the bounds, whether or not a preset enables them. */
    public static List<Op> steps(Bounds bounds) {
        List<Op> steps = new ArrayList<>();
        for (OpKind kind : Ops.KINDS) {
            if (continuesWork(kind)) {
                steps.addAll(kind.all(bounds, (arg, value) -> !isInjected(value)));
            }
        }
        return steps;
    }

    /** Whether the operation is one of the {@link #steps}. */
    public static boolean isStep(Op op) {
        OpKind kind = Ops.kindOf(op);
        return continuesWork(kind) && kind.args().stream().noneMatch(arg -> isInjected(arg.of(op)));
    }

    /**
     * Whether steps of this kind are finishing steps. They must be kernel steps that end some work, continue a call in
     * progress, or are in {@link #EMPTYING}. A kind continues a call if it can be rejected with {@code NO_SUCH_CALL}.
     */
    private static boolean continuesWork(OpKind kind) {
        if (kind.actor() != Actor.KERNEL) {
            return false;
        }
        return kind.ends() != Ends.NOTHING
                || kind.rejections().contains(Rejection.NO_SUCH_CALL)
                || EMPTYING.contains(kind.type());
    }

    private static boolean isInjected(@Nullable Object argument) {
        return (argument instanceof Op.Alloc alloc && alloc.injects())
                || argument == Storage.Why.SIGNAL
                || argument == Storage.Why.NOMEM;
    }

    /**
     * Whether one of the {@link #steps} counts as finishing in this state. Readahead counts only for a swapoff, and
     * migration only for a reservation of tag storage. A call that needs a page may give up only if no frame is free,
     * as Linux then returns ENOMEM. That keeps the few frames of a small model from looking like a deadlock.
     */
    public static boolean counts(Op step, Machine m) {
        if (step instanceof Readahead read) {
            return m.deviceStateOf(read.slot()) == SwapDeviceState.IN_SWAPOFF;
        }
        if (step instanceof Migrate.Isolate isolate) {
            // Migration counts only if it empties the block that the reservation in progress needs next.
            Call.Reserving reservation = m.claim();
            return reservation != null && Objects.equals(reservation.next(), m.blockAround(isolate.page()));
        }
        if (step instanceof Migrate.Unmap || step instanceof Migrate.Copy) {
            boolean isReserving = m.claim() != null;
            return isReserving;
        }
        // A null page stands for a failed allocation.
        boolean givesUp = step instanceof Swapoff.Interrupt
                || (step instanceof SwapIn.Read read && read.page() == null)
                || (step instanceof ForkCopy copy && copy.page() == null);
        return !givesUp || isOutOfMemory(m);
    }

    /** Whether no frame is free for a tagged page. */
    public static boolean isOutOfMemory(Machine m) {
        for (Pfn page : m.bounds().pfns()) {
            Rejection obstacle = Guards.canAllocate(m, page, /* tagged= */ true);
            if (obstacle == null) {
                return false;
            }
        }
        return true;
    }

    /** Names what is in progress; empty if the machine is idle. */
    public static List<String> unfinished(Machine m) {
        List<String> work = new ArrayList<>();
        m.mms().forEach((id, mm) -> {
            Call call = mm.call();
            if (call != null) {
                work.add(id + " " + OpKind.kebab(call.getClass().getSimpleName()));
            }
        });
        m.folios().forEach((page, folio) -> {
            if (isBusy(folio)) {
                work.add(page + (folio.locked() ? " locked" : " under writeback"));
            }
        });
        if (m.swapoffRunning()) {
            work.add("swapoff");
        }
        return work;
    }

    /** Whether the kernel is at work on the folio. A soft-offlined page stays locked by design. */
    public static boolean isBusy(Folio folio) {
        return folio.writeback() || (folio.locked() && folio.lock() != FolioLock.OFFLINE);
    }
}
