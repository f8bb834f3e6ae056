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

/** Identifies a call, for {@link StepGroups}, by its process or its folio, each of which has at most one at a time. */
sealed interface CallKey {
    boolean isInProgress(Machine m);

    record OfProcess(MmId mm) implements CallKey {
        @Override
        public boolean isInProgress(Machine m) {
            return m.alive(mm) && m.mm(mm).call() != null;
        }
    }

    /** The reclaim or migration of the folio with this head page. */
    record OnFolio(Pfn head) implements CallKey {
        /** The paths whose steps work on a folio that an earlier step has locked. */
        private static final Set<String> PATHS =
                Set.of("reclaim", "pageout", "migrate", "migrate-alloc", "soft-offline");

        private static final Set<Class<? extends Op>> OTHER_OPERATIONS =
                Set.of(LazyFree.Discard.class, Batch.Discard.class, Pmd.Unmap.class, Pmd.Remap.class);

        @Override
        public boolean isInProgress(Machine m) {
            Folio folio = m.folios().get(head);
            return folio != null && Finishing.isBusy(folio);
        }
    }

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

    /** Only a later step of a call can be rejected because its process has no call in progress. */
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

    private static @Nullable CallKey ofFolioIn(Op op, Machine m) {
        Pfn page = pageOf(op, m);
        if (page == null || m.free(page)) {
            return null;
        }
        return new OnFolio(m.head(page));
    }

    static @Nullable CallKey ofProcessIn(Op op) {
        return argument(op, "mm") instanceof MmId mm ? new OfProcess(mm) : null;
    }

    private static @Nullable Pfn pageOf(Op op, Machine m) {
        if (argument(op, "mm") instanceof MmId mm && argument(op, "va") instanceof Va va) {
            return m.alive(mm) ? m.mm(mm).page(va) : null;
        }
        return argument(op, "page") instanceof Pfn page ? page : null;
    }

    private static @Nullable Object argument(Op op, String name) {
        for (OpKind.Arg arg : Ops.kindOf(op).args()) {
            if (arg.name().equals(name)) {
                return arg.of(op);
            }
        }
        return null;
    }
}
