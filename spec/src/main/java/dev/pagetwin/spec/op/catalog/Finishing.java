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
 * The steps by which the kernel completes work that has been started. The check for deadlocks and endless retries
 * requires that from every state, these steps alone can lead to an idle state, in which no call, reclaim, migration or
 * swapoff is in progress.
 *
 * <p>New system calls, signals and injected failures are not finishing steps. They could break the kernel out of an
 * endless retry, and the check would then miss that bug. {@link #mayFinishIn} makes an exception for lack of memory.
 */
public final class Finishing {
    /** Steps that complete nothing themselves, but that swapoff needs to empty its device. */
    private static final Set<Class<? extends Op>> NEEDED_BY_SWAPOFF =
            Set.of(Readahead.class, Unuse.class, Shmem.Unuse.class);

    /**
     * Steps that complete nothing themselves, but that a reservation of tag storage needs, to migrate data out of the
     * block.
     */
    private static final Set<Class<? extends Op>> NEEDED_BY_RESERVATION =
            Set.of(Migrate.Isolate.class, Migrate.Unmap.class, Migrate.Copy.class);

    private Finishing() {}

    /** All finishing steps for a model of this size, including those of features that a search has switched off. */
    public static List<Op> steps(Bounds bounds) {
        List<Op> steps = new ArrayList<>();
        for (OpKind kind : Ops.KINDS) {
            if (isFinishingKind(kind)) {
                steps.addAll(kind.all(bounds, (_, value) -> !injectsFailure(value)));
            }
        }
        return steps;
    }

    public static boolean isStep(Op op) {
        OpKind kind = Ops.kindOf(op);
        return isFinishingKind(kind) && kind.args().stream().noneMatch(arg -> injectsFailure(arg.of(op)));
    }

    private static boolean isFinishingKind(OpKind kind) {
        if (kind.actor() != Actor.KERNEL) {
            return false;
        }
        boolean mayEndWork = kind.ends() != Ends.NOTHING;
        return mayEndWork
                || continuesCall(kind)
                || NEEDED_BY_SWAPOFF.contains(kind.type())
                || NEEDED_BY_RESERVATION.contains(kind.type());
    }

    /** Only a step that continues a call in progress can be rejected because there is no such call. */
    private static boolean continuesCall(OpKind kind) {
        return kind.rejections().contains(Rejection.NO_SUCH_CALL);
    }

    private static boolean injectsFailure(@Nullable Object argument) {
        return (argument instanceof Op.Alloc alloc && alloc.injects())
                || argument == Storage.Why.SIGNAL
                || argument == Storage.Why.NOMEM;
    }

    /**
     * Whether one of the {@link #steps} may be used to finish work in this state. Readahead may be used only during a
     * swapoff, and migration's isolate, unmap and copy only during a reservation of tag storage.
     *
     * <p>A step that gives up for lack of a page may be used only if no taggable frame is free. Linux then returns
     * ENOMEM. Without such steps, a small model that runs out of frames would seem to be deadlocked.
     */
    public static boolean mayFinishIn(Op step, Machine m) {
        return switch (step) {
            case Readahead read -> m.deviceStateOf(read.slot()) == SwapDeviceState.IN_SWAPOFF;
            case Migrate.Isolate isolate -> isInBlockToReserve(m, isolate.page());
            case Migrate.Unmap _, Migrate.Copy _ -> m.claim() != null;
            default -> !givesUp(step) || isOutOfMemory(m);
        };
    }

    private static boolean isInBlockToReserve(Machine m, Pfn page) {
        Call.Reserving reservation = m.claim();
        return reservation != null && Objects.equals(reservation.next(), m.blockAround(page));
    }

    /** Swapoff gives up by being interrupted. In the other two steps, a null page stands for a failed allocation. */
    private static boolean givesUp(Op step) {
        return step instanceof Swapoff.Interrupt
                || (step instanceof SwapIn.Read read && read.page() == null)
                || (step instanceof ForkCopy copy && copy.page() == null);
    }

    public static boolean isOutOfMemory(Machine m) {
        for (Pfn page : m.bounds().pfns()) {
            Rejection obstacle = Guards.canAllocate(m, page, /* tagged= */ true);
            if (obstacle == null) {
                return false;
            }
        }
        return true;
    }

    /** Lists the work in progress, such as {@code A forking} or {@code p0 locked}; empty if the machine is idle. */
    public static List<String> unfinished(Machine m) {
        List<String> work = new ArrayList<>();
        m.mms().forEach((id, mm) -> {
            Call call = mm.call();
            if (call != null) {
                work.add(id + " " + OpKind.toKebabCase(call.getClass().getSimpleName()));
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

    /** Whether the kernel is at work on the folio. A soft-offlined page is not busy, although it stays locked. */
    public static boolean isBusy(Folio folio) {
        return folio.writeback() || (folio.locked() && folio.lock() != FolioLock.OFFLINE);
    }
}
