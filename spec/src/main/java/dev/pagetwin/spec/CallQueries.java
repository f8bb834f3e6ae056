package dev.pagetwin.spec;

import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import org.apiguardian.api.API;

/** Queries on the {@link Call}s in progress, and on the locks that they hold. An address space has at most one call. */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public interface CallQueries {
    /** The address spaces that exist. */
    IdMap<MmId, Mm> mms();

    /** The address space with this id, which must exist. */
    Mm mm(MmId mm);

    /**
     * The call in progress in this address space, cast to the given kind.
     *
     * @throws IllegalStateException if the process has no call of this kind in progress
     */
    default <C extends Call> C call(MmId mm, Class<C> kind) {
        Call call = mm(mm).call();
        if (!kind.isInstance(call)) {
            throw new IllegalStateException(mm + " has no call of this kind: " + kind.getSimpleName());
        }
        return kind.cast(call);
    }

    /** Whether the address space is the child of a fork that is still in progress. */
    default boolean beingForked(MmId mm) {
        for (int index = 0; index < mms().universe().size(); index++) {
            Mm other = mms().get(MmId.of(index));
            if (other != null
                    && other.call() instanceof Call.Forking fork
                    && fork.child().equals(mm)) {
                return true;
            }
        }
        return false;
    }

    /** Whether {@code mmap_lock} is held. In the model, a new system call or fault must then wait. */
    default boolean mmapLocked(MmId mm) {
        return mm(mm).call() != null || beingForked(mm);
    }

    /** Whether {@code mmap_lock} is held for writing. Then even a reader, such as swapoff, must wait. */
    default boolean writeLocked(MmId mm) {
        Call call = mm(mm).call();
        return (call != null && call.writeLocked()) || beingForked(mm);
    }

    /** Whether a call in progress holds the page table lock of this PTE. */
    default boolean pteLocked(MmId mm, Va va) {
        Call call = mm(mm).call();
        return call != null && call.ptesLocked(va);
    }

    /** Whether a swap fault is about to install a PTE for this page. The process cannot see the page's tags yet. */
    default boolean installs(Pfn page) {
        return mms().any(mm ->
                mm.call() instanceof Call.Installing fault && fault.page().equals(page));
    }
}
