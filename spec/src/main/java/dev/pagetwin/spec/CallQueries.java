package dev.pagetwin.spec;

import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import org.apiguardian.api.API;

/** Queries on the calls in progress of a {@link Machine}, and the locks that they hold. */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public interface CallQueries {
    /** The address spaces that exist. */
    IdMap<MmId, Mm> mms();

    /** The address space with this id, which must exist. */
    Mm mm(MmId mm);

    /** @throws IllegalStateException if the process has no call of this kind in progress */
    default <C extends Call> C call(MmId mm, Class<C> kind) {
        Call call = mm(mm).call();
        if (!kind.isInstance(call)) {
            throw new IllegalStateException(mm + " has no call of this kind: " + kind.getSimpleName());
        }
        return kind.cast(call);
    }

    /** Whether the address space is a child that fork has not finished. */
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

    /** Whether a new call or fault of the address space has to wait. */
    default boolean mmapLocked(MmId mm) {
        return mm(mm).call() != null || beingForked(mm);
    }

    /** Whether {@code mmap_lock} is held for writing, so that not even swapoff may walk the address space. */
    default boolean writeLocked(MmId mm) {
        Call call = mm(mm).call();
        return (call != null && call.writeLocked()) || beingForked(mm);
    }

    /** Whether a call in progress holds the page table lock of this PTE. */
    default boolean pteLocked(MmId mm, Va va) {
        Call call = mm(mm).call();
        return call != null && call.ptesLocked(va);
    }

    /** Whether a swap fault is about to install the PTE for this page; until then its tags are not visible. */
    default boolean installs(Pfn page) {
        return mms().any(mm ->
                mm.call() instanceof Call.Installing fault && fault.page().equals(page));
    }
}
