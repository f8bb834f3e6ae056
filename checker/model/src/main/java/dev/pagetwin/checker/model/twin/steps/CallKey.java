package dev.pagetwin.checker.model.twin.steps;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.LazyFree;
import dev.pagetwin.spec.op.swap.Readahead;
import dev.pagetwin.spec.op.swap.Unuse;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Identifies a <em>call</em> for {@link StepGroups}. A call is a piece of work that takes several steps. There are
 * three kinds:
 *
 * <ul>
 *   <li>a system call or page fault, which is identified by its process;
 *   <li>the reclaim or migration of a folio, while the folio is locked or under writeback, identified by the folio;
 *   <li>the swapoff.
 * </ul>
 *
 * <p>That is enough, because a process or a folio has at most one call at a time.
 */
sealed interface CallKey {
    /** Whether this call has begun, and has not ended yet. */
    boolean isInProgress(Machine m);

    /** The system call or page fault of a process. */
    record OfProcess(MmId mm) implements CallKey {
        @Override
        public boolean isInProgress(Machine m) {
            return m.alive(mm) && m.mm(mm).call() != null;
        }
    }

    /** The reclaim or migration of the folio with this head page. */
    record OnFolio(Pfn head) implements CallKey {
        /**
         * The kernel paths whose steps work on a folio that an earlier step has locked. The path of an operation is
         * its name up to the dot, such as {@code reclaim} in {@code reclaim.unmap}.
         */
        private static final Set<String> PATHS =
                Set.of("reclaim", "pageout", "migrate", "migrate-alloc", "soft-offline");

        /** Single operations of other paths that also work on such a folio. */
        private static final Set<Class<? extends Op>> OTHER_OPERATIONS =
                Set.of(LazyFree.Discard.class, Batch.Discard.class, Pmd.Unmap.class, Pmd.Remap.class);

        @Override
        public boolean isInProgress(Machine m) {
            Folio folio = m.folios().get(head);
            return folio != null && Finishing.isBusy(folio);
        }
    }

    /** The swapoff. */
    record OfSwapoff() implements CallKey {
        @Override
        public boolean isInProgress(Machine m) {
            return m.swapoffRunning();
        }
    }

    /** The call that a step may continue, or null if the step can only begin a call or stand alone. */
    static @Nullable CallKey continuedBy(Op op, Machine m) {
        OpKind kind = Ops.kindOf(op);
        if (needsCallInProgress(kind) && argument(op, "mm") instanceof MmId mm) {
            return new OfProcess(mm);
        }
        if (isPartOfSwapoff(op, m)) {
            return new OfSwapoff();
        }
        return worksOnLockedFolio(kind) ? ofFolioIn(op, m) : null;
    }

    /**
     * Whether this is a later step of a system call or page fault, such as the copy of one PTE in a fork. Only such a
     * step can be rejected because its process has no call in progress.
     */
    private static boolean needsCallInProgress(OpKind kind) {
        return kind.rejections().contains(Rejection.NO_SUCH_CALL);
    }

    private static boolean isPartOfSwapoff(Op op, Machine m) {
        if (op instanceof Readahead read) {
            return m.deviceStateOf(read.slot()) == SwapDeviceState.IN_SWAPOFF;
        }
        return Ops.kindOf(op).codePath().equals("swapoff") || op instanceof Unuse || op instanceof Shmem.Unuse;
    }

    private static boolean worksOnLockedFolio(OpKind kind) {
        return OnFolio.PATHS.contains(kind.codePath()) || OnFolio.OTHER_OPERATIONS.contains(kind.type());
    }

    /** The key of the folio that a step works on, or null if there is no such folio. */
    private static @Nullable CallKey ofFolioIn(Op op, Machine m) {
        Pfn page = pageOf(op, m);
        if (page == null || m.free(page)) {
            return null;
        }
        return new OnFolio(m.head(page));
    }

    /** The key of the process that a step names, or null if it names none. */
    static @Nullable CallKey ofProcessIn(Op op) {
        return argument(op, "mm") instanceof MmId mm ? new OfProcess(mm) : null;
    }

    /** The page that a step works on: the page at its address, or else its argument {@code page}. May be null. */
    private static @Nullable Pfn pageOf(Op op, Machine m) {
        if (argument(op, "mm") instanceof MmId mm && argument(op, "va") instanceof Va va) {
            return m.alive(mm) ? m.mm(mm).page(va) : null;
        }
        return argument(op, "page") instanceof Pfn page ? page : null;
    }

    /** The value of the operation's argument with this name, or null if it has none. */
    private static @Nullable Object argument(Op op, String name) {
        for (OpKind.Arg arg : Ops.kindOf(op).args()) {
            if (arg.name().equals(name)) {
                return arg.of(op);
            }
        }
        return null;
    }
}
