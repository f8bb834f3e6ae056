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
 * Checks that a step respects the locks that others hold. The model has no lock variables. A {@link Call} in progress
 * stands for {@code mmap_lock} and perhaps a page table lock, {@link FolioLock} names the holder of a folio's lock, and
 * a swapoff owns its swap device. So this class checks that a step does not change the data that one of these implied
 * locks protects.
 */
final class LockInvariants {
    static final List<Invariant> ALL = List.of(Invariant.named("LocksExcludeOthers")
            .says(
                    "No step takes a lock that is held, or changes the VMAs, PTEs, folio or swap device that another's lock protects.")
            .onKernels(KernelCheck.NEEDS_STEPS)
            .checkedOnSteps((step, checks) -> {
                step.forChangedMms((id, old, now) -> checkCall(id, old, now, checks));
                checkSwapDevices(step, checks);
                if (step.op() instanceof Unuse unuse) {
                    // Swapoff takes mmap_lock for reading, though the model has no Call for it.
                    checks.expect(!step.before().writeLocked(unuse.mm()), unuse.mm());
                }
                if (step.before().folios() != step.after().folios()) {
                    step.before().folios().forEach((head, folio) -> checkFolio(step, head, folio, checks));
                }
            }));

    private LockInvariants() {}

    /**
     * While a call is in progress, no other call starts, and only mremap changes VMAs. A PTE that is locked both before
     * and after the step keeps its page.
     */
    private static void checkCall(MmId id, Mm old, Mm now, Checks checks) {
        Call call = old.call();
        Call next = now.call();
        if (call == null) {
            return;
        }
        // The call has ended, or goes on. A swap fault has two stages, SwappingIn and then Installing.
        boolean isSameCall = next == null
                || next.getClass() == call.getClass()
                || call instanceof Call.SwappingIn && next instanceof Call.Installing;
        checks.expect(isSameCall && (call instanceof Call.Moving || old.vmas().equals(now.vmas())), id);
        for (Va va : old.ptes().universe()) {
            if (next != null && call.ptesLocked(va) && next.ptesLocked(va)) {
                boolean hasSamePage = Objects.equals(old.page(va), now.page(va));
                boolean hasSamePresence = (old.present(va) == null) == (now.present(va) == null);
                checks.expect(hasSamePage && hasSamePresence, id, va);
            }
        }
    }

    /**
     * Checks a folio that is locked both before and after the step. The lock must keep its holder, except that pageout
     * and migration may hand it to their next stage. Only the holder may change the folio's swap slot, or clear its
     * dirty or lazyfree flag.
     */
    private static void checkFolio(TakenStep step, Pfn head, Folio old, Checks checks) {
        Folio now = step.after().folios().get(head);
        if (!old.locked() || now == null || !now.locked() || now.equals(old)) {
            return;
        }
        boolean passesLockOn = (old.lock() == FolioLock.PAGEOUT && step.op() instanceof Pageout.Writepage)
                || (old.lock() == FolioLock.MIGRATION && step.op() instanceof SoftOffline);
        boolean keepsHolder = now.lock() == old.lock();
        boolean isHoldersStep = step.op() instanceof Reclaim.Writeback || step.op() instanceof Migrate.Move;
        boolean isUndisturbed = Objects.equals(old.slot(), now.slot())
                && (now.dirty() || !old.dirty())
                && (now.lazyFree() || !old.lazyFree());
        checks.expect(passesLockOn || (keepsHolder && (isHoldersStep || isUndisturbed)), head);
    }

    /** A swapoff owns its swap device from start to end, and only one swapoff runs at a time. */
    private static void checkSwapDevices(TakenStep step, Checks checks) {
        IdMap<SwapDeviceId, SwapDeviceState> devices = step.before().devices();
        if (step.op() instanceof Swapoff call) {
            checks.expect(
                    devices.at(call.device()) == SwapDeviceState.ON
                            && !step.before().swapoffRunning(),
                    call.device());
        } else if (step.op() instanceof Swapon call) {
            checks.expect(devices.at(call.device()) == SwapDeviceState.OFF, call.device());
        } else if (step.op() instanceof Swapoff.Finish call) {
            checks.expect(devices.at(call.device()) == SwapDeviceState.IN_SWAPOFF, call.device());
        } else if (step.op() instanceof Swapoff.Interrupt call) {
            checks.expect(devices.at(call.device()) == SwapDeviceState.IN_SWAPOFF, call.device());
        }
    }
}
