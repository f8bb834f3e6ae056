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
        if (op instanceof Fault fault) {
            return new PageFault(fault.mm(), fault.va(), fault.write());
        }
        if (op instanceof Shmem.Fault fault) {
            return new PageFault(fault.mm(), fault.va(), fault.write());
        }
        if (op instanceof ZeroPage.Fault fault) {
            return new PageFault(fault.mm(), fault.va(), /* write= */ false);
        }
        if (op instanceof Large.Fault fault) {
            return forWrite(fault.mm(), fault.va());
        }
        if (op instanceof Pmd.Fault fault) {
            return forWrite(fault.mm(), fault.va());
        }
        if (op instanceof ZeroPage.Cow fault) {
            return forWrite(fault.mm(), fault.va());
        }
        if (op instanceof Cow.Map map && step.call(map.mm()) instanceof Call.Copying fault) {
            return new PageFault(map.mm(), fault.va(), !fault.unshare());
        }
        return reusing(op);
    }

    /** The write fault that a step ends by reusing the mapped page, or null. */
    static @Nullable PageFault reusing(Op op) {
        if (op instanceof Cow.Reuse fault) {
            return forWrite(fault.mm(), fault.va());
        }
        if (op instanceof LargeReuse fault) {
            return forWrite(fault.mm(), fault.va());
        }
        return op instanceof Pmd.Reuse fault ? forWrite(fault.mm(), fault.va()) : null;
    }

    private static PageFault forWrite(MmId mm, Va va) {
        return new PageFault(mm, va, /* write= */ true);
    }
}
