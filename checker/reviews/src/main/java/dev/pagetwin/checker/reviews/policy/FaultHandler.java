package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.tagstorage.Storage;
import dev.pagetwin.spec.state.Call.Reserving;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Plays the kernel's part in a fault on a PTE whose page still needs tag storage ({@code do_fault_on_access}), as a
 * sequence of model operations. Tag storage is reserved in blocks, and a block may hold data pages while no tags need
 * it.
 *
 * <ol>
 *   <li>If the page has its tag storage, the PTE is made accessible.
 *   <li>Otherwise each block that the page needs is claimed: its data pages are migrated away, and it is taken for
 *       tags.
 *   <li>If a block stays busy, or the page's frame cannot be tagged at all, the faulting page is migrated instead.
 * </ol>
 */
class FaultHandler {
    private final PolicyTwin twin;
    private final MigrationTargets targets;
    private int migratedPages;
    private int maxClaimAttempts;

    /** @param targets chooses migration targets */
    public FaultHandler(PolicyTwin twin, MigrationTargets targets) {
        this.twin = twin;
        this.targets = targets;
    }

    /** Chooses migration targets. */
    public interface MigrationTargets {
        /**
         * Returns a target frame, or null if none is free.
         *
         * @param tagged whether the frame must support tags
         */
        @Nullable
        Pfn target(boolean tagged);
    }

    /** How a fault ends. */
    public enum FaultOutcome {
        /** The PTE has the VMA's permissions. */
        MAPPED,
        /** The page was migrated. The next access may fault again. */
        MOVED,
        /** The fault failed with a signal or out of memory. */
        SIGNAL
    }

    /** Hook to inject a failure while a tag block is claimed; null for none. */
    protected Storage.@Nullable Why injectedFailure(Reserving call) {
        return null;
    }

    /** The number of pages migrated. */
    public int migratedPages() {
        return migratedPages;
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
            twin.stepMustSucceed(new Storage.Map(mm, va));
            return FaultOutcome.MAPPED;
        }
        boolean canBeTagged = m.pagesOf(page).stream().allMatch(m::taggable);
        if (!canBeTagged) {
            return afterFailedClaim(twin.step(new Storage.Evacuate(mm, va)), mm, va, page);
        }
        twin.stepMustSucceed(new Storage.Reserve(mm, va));
        Result last = Result.OK;
        while (twin.machine().mm(mm).call() instanceof Reserving call) {
            last = claimNextBlock(mm, call);
        }
        if (last instanceof Result.Ok) {
            twin.stepMustSucceed(new Storage.Map(mm, va));
            return FaultOutcome.MAPPED;
        }
        return afterFailedClaim(last, mm, va, page);
    }

    /** Makes one attempt to empty and claim the block that the reservation needs next. */
    private Result claimNextBlock(MmId mm, Reserving call) {
        maxClaimAttempts = Math.max(maxClaimAttempts, call.tries() + 1);
        Storage.Why cause = injectedFailure(call);
        if (cause == Storage.Why.SIGNAL || cause == Storage.Why.NOMEM) {
            return twin.step(new Storage.Fail(mm, cause));
        }
        for (Pfn frame : twin.machine().frames(call.next())) {
            if (!twin.machine().free(frame)) {
                migrateOutOfFrame(frame);
            }
        }
        boolean isBlockEmpty = twin.machine().empty(call.next());
        if (isBlockEmpty) {
            twin.stepMustSucceed(new Storage.Claim(mm));
            return Result.OK;
        }
        return twin.step(new Storage.Fail(mm, Storage.Why.BUSY));
    }

    /** Handles a failure to reserve tag storage for the page's current frame. */
    private FaultOutcome afterFailedClaim(Result cause, MmId mm, Va va, Pfn page) {
        // EBUSY means that the page may get tag storage in another frame. Any other error ends the fault.
        if (!cause.equals(new Result.Failed(Errno.EBUSY))) {
            return FaultOutcome.SIGNAL;
        }
        return migrateFaultingPage(mm, va, page);
    }

    /** Migrates the isolated page to a frame that can get tag storage. */
    protected FaultOutcome migrateFaultingPage(MmId mm, Va va, Pfn page) {
        return migrateIsolated(page, /* tagged= */ true) ? FaultOutcome.MOVED : FaultOutcome.SIGNAL;
    }

    /** Tries to isolate a page and migrate it out of its frame. Returns whether it moved. */
    public boolean migrateOutOfFrame(Pfn page) {
        return twin.step(new Migrate.Isolate(page)) instanceof Result.Ok && migrateIsolated(page, /* tagged= */ false);
    }

    /**
     * Migrates an isolated page as {@code migrate_pages} does: unmaps, copies and remaps it. Returns whether it moved.
     */
    private boolean migrateIsolated(Pfn page, boolean tagged) {
        List<Mapping> mappings = mappingsOf(page);
        List<Mapping> unmapped = new ArrayList<>();
        for (Mapping mapping : mappings) {
            if (!(twin.step(new Migrate.Unmap(mapping.mm(), mapping.va())) instanceof Result.Ok)) {
                break;
            }
            unmapped.add(mapping);
        }
        boolean done = unmapped.size() == mappings.size() && tryCopy(page, tagged || needsTagStorage(page));
        unmapped.forEach(mapping -> twin.stepMustSucceed(new Migrate.Remap(mapping.mm(), mapping.va())));
        twin.stepMustSucceed(new Migrate.Finish(page));
        migratedPages += done ? 1 : 0;
        return done;
    }

    private boolean tryCopy(Pfn page, boolean tagged) {
        Pfn to = targets.target(tagged);
        if (!(twin.step(new Migrate.Copy(page, to)) instanceof Result.Ok)) {
            return false;
        }
        if (twin.step(new Migrate.Move(page, /* busy= */ false)) instanceof Result.Ok) {
            return true;
        }
        twin.stepMustSucceed(new Migrate.Undo(page));
        return false;
    }

    /** Whether the page has tags or reserved tag storage. */
    private boolean needsTagStorage(Pfn page) {
        Machine m = twin.machine();
        return m.pagesOf(page).stream()
                .anyMatch(frame -> m.page(frame).tagged() || m.page(frame).reserved());
    }

    private record Mapping(MmId mm, Va va) {}

    /** The PTEs of all processes that map a page of this folio. */
    private List<Mapping> mappingsOf(Pfn page) {
        List<Mapping> mappings = new ArrayList<>();
        List<Pfn> pages = twin.machine().pagesOf(page);
        twin.machine()
                .mms()
                .forEach((mm, space) -> space.ptes().forEach((va, pte) -> {
                    if (pte instanceof Pte.Present entry && pages.contains(entry.page())) {
                        mappings.add(new Mapping(mm, va));
                    }
                }));
        return mappings;
    }
}
