package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.op.tagstorage.Storage;
import dev.pagetwin.spec.state.Call.Reserving;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Plays the kernel's part in a fault on a PTE whose page still needs tag storage ({@code
 * arch_do_page_fault_on_access}), by running the model's steps one after another. <em>Tag storage</em> is the memory
 * for MTE tags. It is divided into blocks, and the kernel lends a block to data pages while no tags need it. To
 * <em>claim</em> a block is to migrate those pages away and take the block back for tags.
 *
 * <ol>
 *   <li>If the faulting page has its tag storage, the PTE is made accessible.
 *   <li>Otherwise each block that the page needs is claimed, and then the PTE is made accessible.
 *   <li>If a block cannot be emptied, or the page's frame cannot be tagged at all, the faulting page is migrated
 *       instead, unless it is pinned.
 * </ol>
 */
class FaultHandler {
    /** Runs each step on both the specification and the implementation. */
    private final PolicyTwin twin;

    private final PageMigrator migrator;
    private int maxClaimAttempts;

    public FaultHandler(PolicyTwin twin, PageMigrator.Targets targets) {
        this.twin = twin;
        this.migrator = new PageMigrator(twin, targets);
    }

    /** How a fault ends. */
    public enum FaultOutcome {
        /** The PTE has the VMA's permissions. */
        MAPPED,
        /** The page was migrated. The next access may fault again. */
        MOVED,
        /** The fault could neither get tag storage nor migrate the page, and raises a signal. */
        SIGNAL
    }

    /**
     * Lets a test make the next attempt to claim a block fail, by returning {@code SIGNAL} or {@code NOMEM}. Returns
     * null for no failure.
     */
    protected Storage.@Nullable Why injectedFailure(Reserving call) {
        return null;
    }

    /** The number of pages migrated. */
    public int migratedPages() {
        return migrator.migratedPages();
    }

    /** The most attempts to claim one tag block within one fault. */
    public int maxClaimAttempts() {
        return maxClaimAttempts;
    }

    /** Runs one fault to completion. */
    public FaultOutcome handle(MmId mm, Va va) {
        Machine m = twin.machine();
        Pfn page = m.mm(mm).presentAt(va).page();
        if (m.hasStorage(page)) {
            return makeAccessible(mm, va);
        }
        boolean canBeTagged = m.pagesOf(page).stream().allMatch(m::taggable);
        if (!canBeTagged) {
            // Evacuate isolates the page for migration, and then returns EBUSY. A pinned page gives EFAULT.
            Result failure = twin.step(new Storage.Evacuate(mm, va));
            return migrateOrSignal(failure, mm, va, page);
        }
        twin.stepMustSucceed(new Storage.Reserve(mm, va));
        Result lastAttempt = Result.OK;
        // The process stays in a Reserving call until it has claimed all blocks, or the model has given up on a block.
        while (twin.machine().mm(mm).call() instanceof Reserving call) {
            lastAttempt = claimNextBlock(mm, call);
        }
        if (lastAttempt instanceof Result.Ok) {
            return makeAccessible(mm, va);
        }
        return migrateOrSignal(lastAttempt, mm, va, page);
    }

    private FaultOutcome makeAccessible(MmId mm, Va va) {
        twin.stepMustSucceed(new Storage.Map(mm, va));
        return FaultOutcome.MAPPED;
    }

    /** Makes one attempt to empty and claim the block that the reservation needs next. */
    private Result claimNextBlock(MmId mm, Reserving call) {
        maxClaimAttempts = Math.max(maxClaimAttempts, call.tries() + 1);
        Storage.Why cause = injectedFailure(call);
        if (cause == Storage.Why.SIGNAL || cause == Storage.Why.NOMEM) {
            return twin.step(new Storage.Fail(mm, cause));
        }
        Pfn block = call.next();
        for (Pfn frame : twin.machine().frames(block)) {
            if (!twin.machine().free(frame)) {
                migrateOutOfFrame(frame);
            }
        }
        boolean isBlockEmpty = twin.machine().empty(block);
        if (isBlockEmpty) {
            twin.stepMustSucceed(new Storage.Claim(mm));
            return Result.OK;
        }
        return twin.step(new Storage.Fail(mm, Storage.Why.BUSY));
    }

    /** Handles a failure to reserve tag storage for the page's current frame. */
    private FaultOutcome migrateOrSignal(Result failure, MmId mm, Va va, Pfn page) {
        // EBUSY means that the failed step has isolated the page, so that it can migrate. Other errors end the fault.
        if (!failure.equals(new Result.Failed(Errno.EBUSY))) {
            return FaultOutcome.SIGNAL;
        }
        return migrateFaultingPage(mm, va, page);
    }

    /** Migrates the isolated page to a frame that can get tag storage. */
    protected FaultOutcome migrateFaultingPage(MmId mm, Va va, Pfn page) {
        boolean moved = migrator.migrateIsolated(page, /* needsTaggableFrame= */ true);
        return moved ? FaultOutcome.MOVED : FaultOutcome.SIGNAL;
    }

    /** Tries to isolate a page and migrate it out of its frame. Returns whether it moved. */
    public boolean migrateOutOfFrame(Pfn page) {
        return migrator.isolateAndMigrate(page);
    }
}
