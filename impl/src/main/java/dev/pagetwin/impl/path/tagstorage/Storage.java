package dev.pagetwin.impl.path.tagstorage;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.Calls;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.fork.Pin;
import dev.pagetwin.impl.path.migrate.Migrate;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.impl.path.vma.Mprotect;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * {@code arch_do_page_fault_on_access} and {@code reserve_tag_storage}. With dynamic tag storage, the <em>blocks</em>
 * of memory that hold tags may hold ordinary data instead. A tagged page whose blocks are not reserved gets a
 * fault-on-access PTE, which is {@code PROT_NONE}, and this class handles the fault:
 *
 * <ol>
 *   <li>{@link #reserve} takes the tag storage mutex, and keeps new data out of the folio's blocks.
 *   <li>{@link #claim} takes one block after the other, once its data has migrated away. {@link #fail} is the step in
 *       which such an attempt fails.
 *   <li>{@link #map} makes the PTE accessible.
 * </ol>
 *
 * <p>A page that can never get tag storage is migrated instead, by {@link #evacuate}.
 *
 * <p>{@code k} is the kernel's state ({@link Core}). A method that returns a {@code Rejection} returns null if its
 * preconditions hold. Small protected methods exist so that a seeded bug can override them.
 */
public class Storage extends KernelPath {
    /** Reservation failure: the tag storage block contains an unmovable page. */
    public static final int BUSY = 0;

    /** Reservation failure: a fatal signal is pending. */
    public static final int SIGNAL = 1;

    /** Reservation failure: no memory to record the block as reserved. */
    public static final int NOMEM = 2;

    private final Mprotect mprotect;
    private final Migrate migrate;
    private final Pin pin;

    public Storage(Core k) {
        super(k);
        mprotect = new Mprotect(k);
        migrate = new Migrate(k);
        pin = new Pin(k);
    }

    /** Requires a fault-on-access PTE that is not part of a PMD mapping. */
    private @Nullable Rejection requireFaultOnAccess(int mm, @VpnNo int va) {
        Rejection rejection = k.guards.canBeginFault(mm, va);
        if (rejection != null) {
            return rejection;
        }
        if (!PteCodec.isWaiting(k.mms.pte(mm, va))) {
            return Rejection.NOT_WAITING;
        }
        return k.mms.isPmdMapped(mm, va) ? Rejection.PMD_MAPPED : null;
    }

    // ---- map

    /** Restores the VMA's protection to the PTE once its page has tag storage. */
    public long map(int mm, @VpnNo int va) {
        Rejection rejection = requireFaultOnAccess(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        // The PTE with the VMA's protection.
        long target = mprotect.changed(k.mms.pte(mm, va), k.mms.vma(mm, va));
        if (!hasTagStorage(PteCodec.pfn(target))) {
            return ResultCode.rejected(Rejection.NO_STORAGE);
        }
        if (k.mapping.waitsForTags(target)) {
            return ResultCode.rejected(Rejection.TAGS_LOCKED);
        }
        k.mapping.setPte(mm, va, target);
        return ResultCode.OK;
    }

    protected boolean hasTagStorage(@PfnNo int pfn) {
        return k.storage.hasStorage(pfn);
    }

    // ---- reserve

    /** Takes the tag storage mutex and blocks data allocations from the folio's tag storage. */
    public long reserve(int mm, @VpnNo int va) {
        Rejection rejection = reserveGuard(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @PfnNo int pfn = PteCodec.pfn(k.mms.pte(mm, va));
        k.frames.get(pfn);
        // Keep new data out of the folio's blocks, and record the call. nextBlock after NO_PFN is the first block.
        k.storage.claim(pfn);
        k.calls.reserve(mm, va, pfn, k.storage.nextBlock(pfn, Ids.NO_PFN), /* allocating= */ false);
        return ResultCode.OK;
    }

    private @Nullable Rejection reserveGuard(int mm, @VpnNo int va) {
        Rejection rejection = k.guards.canBeginFault(mm, va);
        if (rejection != null) {
            return rejection;
        }
        long pte = k.mms.pte(mm, va);
        if (!PteCodec.isPresent(pte)) {
            return Rejection.NOT_PRESENT;
        }
        if (!PteCodec.isTagged(pte)) {
            return Rejection.NOT_TAGGED;
        }
        if (k.mms.isPmdMapped(mm, va)) {
            return Rejection.PMD_MAPPED;
        }
        @PfnNo int pfn = PteCodec.pfn(pte);
        if (k.storage.hasStorage(pfn)) {
            return Rejection.HAS_STORAGE;
        }
        if (!k.storage.folioTaggable(pfn)) {
            return Rejection.NOT_TAGGABLE;
        }
        if (claimedByAnother()) {
            return Rejection.STORAGE_LOCKED;
        }
        // Migration in Linux locks the folio only after it has allocated the destination. So a folio that awaits its
        // copy may in fact be unlocked.
        return k.frames.locked(pfn) && !k.frames.awaitsCopy(pfn) ? Rejection.FOLIO_LOCKED : null;
    }

    /** Whether the tag storage mutex is held. */
    protected boolean claimedByAnother() {
        return k.calls.anyReserving();
    }

    // ---- claim

    /** {@code cma_alloc_range} for one tag storage block. The last block completes the reservation. */
    public long claim(int mm) {
        Rejection rejection = k.guards.inCall(mm, CallKind.RESERVING);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @PfnNo int block = k.calls.block(mm);
        if (!k.storage.empty(block)) {
            return ResultCode.rejected(Rejection.BLOCK_IN_USE);
        }
        @PfnNo int pfn = k.calls.page(mm);
        @PfnNo int next = k.storage.nextBlock(pfn, block);
        if (next != Ids.NO_PFN) {
            k.calls.reserveNext(mm, next, /* tries= */ 0);
            return ResultCode.OK;
        }
        // That was the last block, so the folio now has its tag storage.
        k.storage.finish(pfn);
        if (k.calls.allocating(mm)) {
            // TaggedAlloc began this reservation, for a folio that is not mapped yet.
            k.mapping.mapNewFolio(mm, k.calls.va(mm), pfn, /* mte= */ true);
        } else {
            k.release.put(pfn);
        }
        k.calls.end(mm);
        return ResultCode.OK;
    }

    // ---- fail

    /**
     * Fails an attempt to reserve a tag storage block. A busy block is tried again, up to {@link Calls#MAX_TRIES}
     * times. After that, or for any other cause, the reservation is rolled back. A new folio is then freed, and a
     * mapped folio with a busy block is isolated, so that it can migrate to a frame with tag storage.
     *
     * @param why {@link #BUSY}, {@link #SIGNAL} or {@link #NOMEM}
     */
    public long fail(int mm, int why) {
        Rejection rejection = k.guards.inCall(mm, CallKind.RESERVING);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @PfnNo int block = k.calls.block(mm);
        if (why == BUSY && k.storage.empty(block)) {
            return ResultCode.rejected(Rejection.CANNOT_FAIL);
        }
        @PfnNo int pfn = k.calls.page(mm);
        int failedTries = k.calls.tries(mm) + 1;
        if (why == BUSY && shouldRetry(failedTries)) {
            // The cap matters only if a subclass retries for ever: it keeps the number of states finite.
            k.calls.reserveNext(mm, block, Math.min(failedTries, Calls.MAX_TRIES - 1));
            return ResultCode.failed(Errno.EAGAIN);
        }
        abort(pfn, why);
        boolean allocating = k.calls.allocating(mm);
        k.calls.end(mm);
        if (allocating) {
            freeNewFolio(pfn);
            return ResultCode.failed(why == SIGNAL ? Errno.EINTR : Errno.ENOMEM);
        }
        // If the fault's reference is the last, the folio is freed, and nothing is left to migrate.
        boolean hasOtherReferences = k.frames.refcount(pfn) > 1;
        k.release.put(pfn);
        if (why != BUSY) {
            return ResultCode.failed(why == SIGNAL ? Errno.EINTR : Errno.ENOMEM);
        }
        return hasOtherReferences ? isolateForMigration(pfn) : ResultCode.failed(Errno.EAGAIN);
    }

    /** Gives back the folio of a tagged allocation that has failed. */
    protected void freeNewFolio(@PfnNo int pfn) {
        k.release.put(pfn);
    }

    protected boolean shouldRetry(int tries) {
        return tries < Calls.MAX_TRIES;
    }

    /** Rolls back the reservation, as {@code reserve_tag_storage} does at its label {@code out_error}. */
    protected void abort(@PfnNo int pfn, int why) {
        k.storage.abort(pfn);
    }

    /**
     * Starts {@code migrate_pages} for a folio that cannot get tag storage. Returns EBUSY once isolated, EAGAIN if
     * isolation fails, or EFAULT (a signal) if pinned.
     */
    private long isolateForMigration(@PfnNo int pfn) {
        if (isPinned(pfn)) {
            return ResultCode.failed(Errno.EFAULT);
        }
        boolean isolated = !ResultCode.isRejected(migrate.isolate(pfn));
        return ResultCode.failed(isolated ? Errno.EBUSY : Errno.EAGAIN);
    }

    /** Whether the folio is pinned. */
    protected boolean isPinned(@PfnNo int pfn) {
        return k.frames.pincount(pfn) > 0;
    }

    // ---- evacuate

    /** Starts migrating a page that cannot be tagged: it is tag storage, or outside all tag regions. */
    public long evacuate(int mm, @VpnNo int va) {
        Rejection rejection = requireFaultOnAccess(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @PfnNo int pfn = PteCodec.pfn(k.mms.pte(mm, va));
        return k.storage.folioTaggable(pfn) ? ResultCode.rejected(Rejection.TAGGABLE) : isolateForMigration(pfn);
    }

    // ---- pin

    /** {@code pin_user_pages} without {@code FOLL_LONGTERM}. */
    public long pin(int mm, @VpnNo int va, boolean write) {
        return pin.pinShortTerm(mm, va, write);
    }
}
