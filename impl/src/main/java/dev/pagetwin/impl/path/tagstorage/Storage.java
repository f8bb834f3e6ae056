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
 * Handles a fault on a tagged page that has no tag storage yet ({@code arch_do_page_fault_on_access} and
 * {@code reserve_tag_storage}).
 *
 * <p>Until its blocks are reserved, the page is mapped by a fault-on-access PTE, which is {@code PROT_NONE}. The fault
 * on such a PTE has these steps:
 *
 * <ol>
 *   <li>{@link #reserve} takes the tag storage mutex, and keeps new data out of the folio's blocks.
 *   <li>{@link #claim} takes the next block, once the data in that block has migrated away. It runs once for each
 *       block. {@link #fail} runs in its place when the attempt to take a block fails.
 *   <li>{@link #map} makes the PTE accessible.
 * </ol>
 *
 * <p>A page that can never get tag storage is migrated instead, by {@link #evacuate}.
 *
 * <p>{@link TaggedAlloc} begins reservations too, for a new folio that a fault has allocated but not yet mapped. Those
 * also continue with {@link #claim} or {@link #fail}.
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
    private final Pin pinPath;

    public Storage(Core k) {
        super(k);
        mprotect = new Mprotect(k);
        migrate = new Migrate(k);
        pinPath = new Pin(k);
    }

    // ---- reserve

    /**
     * Begins a reservation: takes the tag storage mutex, and stops the allocator from handing out the folio's blocks.
     */
    public long reserve(int mm, @VpnNo int va) {
        Rejection rejection = reserveGuard(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @PfnNo int pfn = PteCodec.pfn(k.mms.pte(mm, va));
        k.frames.get(pfn);
        k.storage.beginReservation(pfn);
        @PfnNo int firstBlock = k.storage.nextBlock(pfn, /* after= */ Ids.NO_PFN);
        // The record of the reservation also serves as the tag storage mutex.
        k.calls.recordReservation(mm, va, pfn, firstBlock, /* allocating= */ false);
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
        if (isMutexHeld()) {
            return Rejection.STORAGE_LOCKED;
        }
        return mustWaitForFolioLock(pfn) ? Rejection.FOLIO_LOCKED : null;
    }

    /**
     * Whether the folio is locked, and would be locked in Linux too. The model's migration locks its source earlier
     * than Linux does. So the lock is ignored while the destination is allocated but not yet copied to.
     */
    private boolean mustWaitForFolioLock(@PfnNo int pfn) {
        return k.frames.locked(pfn) && !k.frames.awaitsCopy(pfn);
    }

    /** Whether another fault is reserving tag storage, and so holds the tag storage mutex. */
    protected boolean isMutexHeld() {
        return k.calls.anyReserving();
    }

    // ---- claim

    /** {@code cma_alloc_range}: takes the folio's next block. Taking the last block completes the reservation. */
    public long claim(int mm) {
        Rejection rejection = k.guards.requireCall(mm, CallKind.RESERVING);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @PfnNo int block = k.calls.blockToReserve(mm);
        // The block still holds ordinary data, which must migrate away first.
        if (!k.storage.empty(block)) {
            return ResultCode.rejected(Rejection.BLOCK_IN_USE);
        }
        @PfnNo int pfn = k.calls.page(mm);
        @PfnNo int next = k.storage.nextBlock(pfn, block);
        if (next == Ids.NO_PFN) {
            finishReservation(mm, pfn);
        } else {
            k.calls.recordNextBlock(mm, next, /* tries= */ 0);
        }
        return ResultCode.OK;
    }

    private void finishReservation(int mm, @PfnNo int pfn) {
        k.storage.finishReservation(pfn);
        boolean isNewFolio = k.calls.allocating(mm);
        if (isNewFolio) {
            k.mapping.mapForWriteFault(mm, k.calls.va(mm), pfn, /* mte= */ true);
        } else {
            k.release.put(pfn);
        }
        k.calls.end(mm);
    }

    // ---- fail

    /**
     * Makes the attempt to take the next block fail. A busy block gets {@link Calls#MAX_TRIES} attempts in all, and the
     * result is EAGAIN while attempts remain. Any other failure ends the reservation.
     *
     * @param why {@link #BUSY}, {@link #SIGNAL} or {@link #NOMEM}
     */
    public long fail(int mm, int why) {
        Rejection rejection = k.guards.requireCall(mm, CallKind.RESERVING);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @PfnNo int block = k.calls.blockToReserve(mm);
        // A block that holds no data cannot be busy.
        if (why == BUSY && k.storage.empty(block)) {
            return ResultCode.rejected(Rejection.CANNOT_FAIL);
        }
        @PfnNo int pfn = k.calls.page(mm);
        int failedTries = k.calls.failedAttempts(mm) + 1;
        if (why == BUSY && shouldRetry(failedTries)) {
            // Stay at this block and count the attempt. Math.min matters only for a buggy subclass that retries for
            // ever: the counter must stay bounded, so that the checker has a finite number of states to explore.
            k.calls.recordNextBlock(mm, block, Math.min(failedTries, Calls.MAX_TRIES - 1));
            return ResultCode.failed(Errno.EAGAIN);
        }
        return giveUp(mm, pfn, why);
    }

    /**
     * Rolls the reservation back, and ends the fault. A new folio is freed. A mapped folio whose block stayed busy
     * begins to migrate, because other frames may have blocks that can be emptied.
     */
    private long giveUp(int mm, @PfnNo int pfn, int why) {
        rollBackReservation(pfn, why);
        Errno errno = why == SIGNAL ? Errno.EINTR : Errno.ENOMEM;
        boolean isNewFolio = k.calls.allocating(mm);
        k.calls.end(mm);
        if (isNewFolio) {
            freeNewFolio(pfn);
            return ResultCode.failed(errno);
        }
        // If the fault's reference is the last, the folio is freed, and nothing is left to migrate.
        boolean hasOtherReferences = k.frames.refcount(pfn) > 1;
        k.release.put(pfn);
        if (why != BUSY) {
            return ResultCode.failed(errno);
        }
        return hasOtherReferences ? isolateForMigration(pfn) : ResultCode.failed(Errno.EAGAIN);
    }

    protected void freeNewFolio(@PfnNo int pfn) {
        k.release.put(pfn);
    }

    protected boolean shouldRetry(int tries) {
        return tries < Calls.MAX_TRIES;
    }

    /**
     * Rolls back the reservation, as {@code reserve_tag_storage} does at its label {@code out_error}. {@code why} is
     * passed only for the use of subclasses.
     */
    protected void rollBackReservation(@PfnNo int pfn, int why) {
        k.storage.abortReservation(pfn);
    }

    /**
     * Begins to migrate a folio that cannot get tag storage where it is. The faulting access cannot go on yet, so the
     * result is always a failure:
     *
     * <ul>
     *   <li>EBUSY: the migration has begun, and has locked the folio.
     *   <li>EAGAIN: the migration could not begin, so the process must fault again.
     *   <li>EFAULT: the folio is pinned and cannot move, so the process gets a signal.
     * </ul>
     */
    private long isolateForMigration(@PfnNo int pfn) {
        if (isPinned(pfn)) {
            return ResultCode.failed(Errno.EFAULT);
        }
        long isolateResult = migrate.isolate(pfn);
        boolean isolated = !ResultCode.isRejected(isolateResult);
        return ResultCode.failed(isolated ? Errno.EBUSY : Errno.EAGAIN);
    }

    protected boolean isPinned(@PfnNo int pfn) {
        return k.frames.pincount(pfn) > 0;
    }

    // ---- map

    /** Restores the VMA's protection to the PTE once its page has tag storage. */
    public long map(int mm, @VpnNo int va) {
        Rejection rejection = requireFaultOnAccess(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        long newPte = mprotect.withVmaProtection(k.mms.pte(mm, va), k.mms.vma(mm, va));
        if (!hasTagStorage(PteCodec.pfn(newPte))) {
            return ResultCode.rejected(Rejection.NO_STORAGE);
        }
        // The step must wait while another task initialises the page's tags.
        if (k.mapping.waitsForTags(newPte)) {
            return ResultCode.rejected(Rejection.TAGS_LOCKED);
        }
        k.mapping.setPte(mm, va, newPte);
        return ResultCode.OK;
    }

    protected boolean hasTagStorage(@PfnNo int pfn) {
        return k.storage.hasStorage(pfn);
    }

    // ---- evacuate

    /**
     * Begins to migrate a page whose frame can never have tags. Either the frame is itself tag storage that was lent
     * out for data, or the hardware has no tag storage for it.
     */
    public long evacuate(int mm, @VpnNo int va) {
        Rejection rejection = requireFaultOnAccess(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @PfnNo int pfn = PteCodec.pfn(k.mms.pte(mm, va));
        return k.storage.folioTaggable(pfn) ? ResultCode.rejected(Rejection.TAGGABLE) : isolateForMigration(pfn);
    }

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

    // ---- pin

    /**
     * {@code pin_user_pages} without {@code FOLL_LONGTERM}. Such a pin does not move the page first, even if the page
     * lies in a lent block. The block then cannot be emptied, which is why this step belongs to tag storage.
     */
    public long pin(int mm, @VpnNo int va, boolean write) {
        return pinPath.pinShortTerm(mm, va, write);
    }
}
