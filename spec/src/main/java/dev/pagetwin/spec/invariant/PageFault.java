package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.fork.Cow;
import dev.pagetwin.spec.op.fork.ZeroPage;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.large.LargeReuse;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/** A page fault that a step ends by making an access possible. */
record PageFault(MmId mm, Va va, boolean write) {
    /** The fault that a step ends. Null if it ends none, or ends a swap fault. */
    static @Nullable PageFault of(TakenStep step) {
        Op op = step.op();
        return switch (op) {
            case Fault fault -> new PageFault(fault.mm(), fault.va(), fault.write());
            case Shmem.Fault fault -> new PageFault(fault.mm(), fault.va(), fault.write());
            case ZeroPage.Fault fault -> new PageFault(fault.mm(), fault.va(), /* write= */ false);
            case Large.Fault fault -> forWrite(fault.mm(), fault.va());
            case Pmd.Fault fault -> forWrite(fault.mm(), fault.va());
            case ZeroPage.Cow fault -> forWrite(fault.mm(), fault.va());
            case Cow.Map map
            when step.call(map.mm()) instanceof Call.Copying fault ->
                new PageFault(map.mm(), fault.va(), !fault.unshare());
            default -> reusing(op);
        };
    }

    static @Nullable PageFault reusing(Op op) {
        return switch (op) {
            case Cow.Reuse fault -> forWrite(fault.mm(), fault.va());
            case LargeReuse fault -> forWrite(fault.mm(), fault.va());
            case Pmd.Reuse fault -> forWrite(fault.mm(), fault.va());
            default -> null;
        };
    }

    private static PageFault forWrite(MmId mm, Va va) {
        return new PageFault(mm, va, /* write= */ true);
    }
}
