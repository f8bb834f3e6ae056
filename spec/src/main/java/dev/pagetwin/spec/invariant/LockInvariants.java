package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.migrate.SoftOffline;
import dev.pagetwin.spec.op.shmem.Pageout;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.op.swap.Swapon;
import dev.pagetwin.spec.op.swap.Unuse;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.Objects;

/**
 * Checks that a step does not change data that someone else's lock protects. The locks checked here follow from three
 * parts of the state:
 *
 * <ul>
 *   <li>A {@link Call}, which is a system call or fault in progress, holds {@code mmap_lock}, and perhaps a page table
 *       lock.
 *   <li>A folio's {@link FolioLock} names the holder of the folio lock, such as reclaim or migration.
 *   <li>A running swapoff has its swap device to itself.
 * </ul>
 */
final class LockInvariants {
    static final List<Invariant> ALL = List.of(Invariant.named("LocksExcludeOthers")
            .says(
                    "No step takes a lock that is held, or changes the VMAs, PTEs, folio or swap device that another's lock protects.")
            .onKernels(KernelCheck.NEEDS_STEPS)
            .checkedOnSteps(LockInvariants::checkLocks));

    private LockInvariants() {}

    private static void checkLocks(TakenStep step, Checks checks) {
        step.forChangedMms((id, old, now) -> checkCall(id, old, now, checks));
        checkSwapDevices(step, checks);
        if (step.op() instanceof Unuse unuse) {
            // Swapoff swaps in one PTE. It needs mmap_lock for reading, so no writer may hold that lock.
            checks.expect(!step.before().writeLocked(unuse.mm()), unuse.mm());
        }
        if (step.before().folios() != step.after().folios()) {
            step.before().folios().forEach((head, folio) -> checkFolio(step, head, folio, checks));
        }
    }

    /**
     * While a call is in progress, no other call starts, and only mremap changes VMAs. A PTE that is locked both before
     * and after the step keeps its page.
     */
    private static void checkCall(MmId id, Mm old, Mm now, Checks checks) {
        Call callBefore = old.call();
        Call callAfter = now.call();
        if (callBefore == null) {
            return;
        }
        // A swap fault is one call with two stages, SwappingIn and then Installing.
        boolean endsOrContinues = callAfter == null
                || callAfter.getClass() == callBefore.getClass()
                || (callBefore instanceof Call.SwappingIn && callAfter instanceof Call.Installing);
        boolean isMremap = callBefore instanceof Call.Moving;
        checks.expect(endsOrContinues && (isMremap || old.vmas().equals(now.vmas())), id);
        for (Va va : old.ptes().universe()) {
            if (callAfter != null && callBefore.ptesLocked(va) && callAfter.ptesLocked(va)) {
                boolean hasSamePage = Objects.equals(old.page(va), now.page(va));
                boolean hasSamePresence = (old.present(va) == null) == (now.present(va) == null);
                checks.expect(hasSamePage && hasSamePresence, id, va);
            }
        }
    }

    /**
     * Checks a folio that is locked both before and after the step. The lock must keep its holder. Only the holder may
     * change the folio's swap slot, or clear its dirty or lazyfree flag.
     */
    private static void checkFolio(TakenStep step, Pfn head, Folio old, Checks checks) {
        Folio now = step.after().folios().get(head);
        if (!old.locked() || now == null || !now.locked() || now.equals(old)) {
            return;
        }
        // Two steps may pass the lock on: Writepage hands a shmem page from PAGEOUT to RECLAIM, and SoftOffline hands
        // the source of a migration from MIGRATION to OFFLINE.
        boolean passesLockOn = (old.lock() == FolioLock.PAGEOUT && step.op() instanceof Pageout.Writepage)
                || (old.lock() == FolioLock.MIGRATION && step.op() instanceof SoftOffline);
        boolean keepsHolder = now.lock() == old.lock();
        // Writeback and the move of a migration are steps of the lock's holder, so they may change the folio.
        boolean isHoldersStep = step.op() instanceof Reclaim.Writeback || step.op() instanceof Migrate.Move;
        boolean losesDirty = old.dirty() && !now.dirty();
        boolean losesLazyFree = old.lazyFree() && !now.lazyFree();
        boolean isUndisturbed = Objects.equals(old.slot(), now.slot()) && !losesDirty && !losesLazyFree;
        checks.expect(passesLockOn || (keepsHolder && (isHoldersStep || isUndisturbed)), head);
    }

    /** A swapoff owns its swap device from start to end, and only one swapoff runs at a time. */
    private static void checkSwapDevices(TakenStep step, Checks checks) {
        IdMap<SwapDeviceId, SwapDeviceState> devices = step.before().devices();
        switch (step.op()) {
            case Swapoff start ->
                checks.expect(
                        devices.at(start.device()) == SwapDeviceState.ON
                                && !step.before().swapoffRunning(),
                        start.device());
            case Swapon swapon -> checks.expect(devices.at(swapon.device()) == SwapDeviceState.OFF, swapon.device());
            case Swapoff.Finish finish ->
                checks.expect(devices.at(finish.device()) == SwapDeviceState.IN_SWAPOFF, finish.device());
            case Swapoff.Interrupt interrupt ->
                checks.expect(devices.at(interrupt.device()) == SwapDeviceState.IN_SWAPOFF, interrupt.device());
            default -> {}
        }
    }
}
