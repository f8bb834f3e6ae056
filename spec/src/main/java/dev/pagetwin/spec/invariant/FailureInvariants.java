package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.fork.Ksm;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.large.Collapse;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.op.large.Split;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.shmem.Pageout;
import dev.pagetwin.spec.op.swap.LazyFree;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.tagstorage.Storage;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks that a step fails only for a cause, and does fail when there is a cause. The other invariants would not notice
 * a kernel that gave up on everything, since it would never reach a bad state.
 *
 * <p>A step's arguments can inject a failure. For example, {@code busy} simulates another task that has a reference on
 * the folio, and an {@link Op.Alloc} makes the {@code nth} allocation fail.
 */
final class FailureInvariants {
    static final List<Invariant> ALL = List.of(Invariant.named("StepGivesUpOnConflict")
            .says(
                    "Taking a folio away fails exactly if it is in use or an allocation fails, and a fault retries only if its PTEs no longer match its folio.")
            .onKernels(KernelCheck.NEEDS_STEPS)
            .checkedOnSteps((step, checks) -> {
                checkFolioInUse(step, checks);
                checkUnmap(step, checks);
                checkSwapIsFull(step, checks);
                FaultRetries.check(step, checks);
                checkOutOfMemory(step, checks);
                checkFailedReservation(step, checks);
            }));

    private FailureInvariants() {}

    // ---- The folio is in use

    /** A step that frees, moves, splits or replaces a folio must fail exactly if someone may still use the folio. */
    private static void checkFolioInUse(TakenStep step, Checks checks) {
        Machine m = step.before();
        switch (step.op()) {
            case Reclaim.Drop drop ->
                checks.expect(step.failed() == (drop.busy() || isInUse(m, drop.page())), drop.page());
            case Migrate.Move move ->
                checks.expect(step.failed() == (move.busy() || isInUse(m, move.page())), move.page());
            case Split split ->
                checks.expect(step.failed() == (split.busy() || isInUse(m, split.page())), split.page());
            case Ksm.Protect ksm -> {
                boolean mustFail = ksm.busy() || mapsPinnedOrHeldFolio(m, ksm.mm(), ksm.va(), /* len= */ 1);
                checks.expect(step.failed() == mustFail, ksm.mm(), ksm.va());
            }
            // The page is null if its allocation fails.
            case Collapse collapse
            when collapse.page() != null -> {
                boolean hasConflict = mapsPinnedOrHeldFolio(m, collapse.mm(), collapse.va(), 1 << collapse.order());
                checks.expect(step.failed() == (collapse.busy() || hasConflict), collapse.mm(), collapse.va());
            }
            case LazyFree.Discard discard ->
                checkLazyFreeDiscard(step, discard.mm(), discard.va(), discard.busy(), checks);
            case Batch.Discard discard ->
                checkLazyFreeDiscard(step, discard.mm(), discard.va(), discard.busy(), checks);
            default -> {}
        }
    }

    private static boolean isInUse(Machine m, Pfn page) {
        return m.mappingsOfFolio(page) > 0 || FolioQueries.isPinnedOrHeldByCall(m, page);
    }

    /** KSM and collapse work on the mapped pages of a range, so for them a mapping is no conflict. */
    private static boolean mapsPinnedOrHeldFolio(Machine m, MmId mm, Va first, int len) {
        return m.alive(mm)
                && m.bounds().vaIds().stream()
                        .anyMatch(va -> va.isIn(first, len)
                                && m.mm(mm).ptes().get(va) instanceof Pte.Present entry
                                && FolioQueries.isPinnedOrHeldByCall(m, entry.page()));
    }

    /**
     * The discard of a lazyfree page must fail if the page has an extra reference. It may also fail if the page was
     * written since {@code MADV_FREE}. Such a write may race with the step, so the dirty state is read after the step.
     */
    private static void checkLazyFreeDiscard(TakenStep step, MmId mm, Va va, boolean busy, Checks checks) {
        Machine m = step.before();
        Pfn page = m.alive(mm) ? m.mm(mm).page(va) : null;
        if (page == null) {
            return;
        }
        boolean hasExtraReference = busy || FolioQueries.isPinnedOrHeldByCall(m, page);
        if (step.failed()) {
            checks.expect(hasExtraReference || isDirty(step.after(), page), mm, va);
        } else {
            checks.expect(!hasExtraReference, mm, va);
        }
    }

    private static boolean isDirty(Machine m, Pfn page) {
        return FolioQueries.dirtyPages(m).get(page.index());
    }

    /** An unmap may fail with EBUSY only if its folio is pinned. */
    private static void checkUnmap(TakenStep step, Checks checks) {
        switch (step.op()) {
            case Migrate.Unmap unmap -> expectBusyOnlyIfPinned(step, unmap.mm(), unmap.va(), checks);
            case Pmd.Unmap unmap -> expectBusyOnlyIfPinned(step, unmap.mm(), unmap.va(), checks);
            case Reclaim.Unmap unmap -> expectBusyOnlyIfPinned(step, unmap.mm(), unmap.va(), checks);
            default -> {}
        }
    }

    private static void expectBusyOnlyIfPinned(TakenStep step, MmId mm, Va va, Checks checks) {
        if (step.failedWith(Errno.EBUSY)) {
            Machine m = step.before();
            checks.expect(
                    m.alive(mm)
                            && m.mm(mm).ptes().get(va) instanceof Pte.Present entry
                            && m.pinsOfFolio(entry.page()) > 0,
                    mm,
                    va);
        }
    }

    // ---- Swap or memory has run out

    /** Writing a shmem page to swap must fail with ENOSPC exactly if no swap slot was found. */
    private static void checkSwapIsFull(TakenStep step, Checks checks) {
        if (step.op() instanceof Pageout.Writepage write) {
            boolean foundNoSlot = write.slot() == null;
            checks.expect(step.failedWith(Errno.ENOSPC) == foundNoSlot, write.page());
        }
    }

    /**
     * A step that saves tags must fail with ENOMEM exactly if an allocation failure was injected. If the code under
     * test allocates more or less often than Linux, {@code Refinement} has already adjusted the injected failure.
     */
    private static void checkOutOfMemory(TakenStep step, Checks checks) {
        boolean gotEnomem = step.failedWith(Errno.ENOMEM);
        switch (step.op()) {
            case Reclaim.Unmap unmap -> {
                // An unmap allocates in swap_duplicate (dup) and for the tags (tagalloc). nth() == 0 injects nothing.
                boolean isInjected = unmap.dup().nth() > 0 || failsWithin(unmap.tagalloc(), 1);
                checks.expect(gotEnomem == isInjected, unmap.mm(), unmap.va());
            }
            case Reclaim.Writeback write -> {
                Machine before = step.before();
                int taggedPages = (int) before.pagesOf(write.page()).stream()
                        .filter(page -> before.page(page).tagged())
                        .count();
                // Linux allocates once for each tagged page. Other code may allocate even for a folio without tags.
                checks.expect(gotEnomem == failsWithin(write.tagalloc(), Math.max(1, taggedPages)), write.page());
            }
            case Pageout.Writepage write -> checks.expect(gotEnomem == failsWithin(write.tagalloc(), 1), write.page());
            default -> {}
        }
    }

    private static boolean failsWithin(Op.Alloc failing, int allocations) {
        return failing.nth() >= 1 && failing.nth() <= allocations;
    }

    // ---- The RAM for a page's tags cannot be reserved

    /**
     * On some machines, the RAM for tags is lent to data, and a fault must reserve it block by block. If a block cannot
     * be reserved, the errno must fit the cause, and the fault must end. The exception is a busy block: the fault tries
     * that {@link Storage#TRIES} times in all.
     */
    private static void checkFailedReservation(TakenStep step, Checks checks) {
        if (step.op() instanceof Storage.Fail fail && step.call(fail.mm()) instanceof Call.Reserving fault) {
            Call faultAfter =
                    step.after().alive(fail.mm()) ? step.after().mm(fail.mm()).call() : null;
            boolean errnoFits = switch (fail.why()) {
                case BUSY -> step.failed() && !step.failedWith(Errno.EINTR);
                case SIGNAL -> step.failedWith(Errno.EINTR);
                case NOMEM -> step.failedWith(Errno.ENOMEM);
            };
            checks.expect(errnoFits && Objects.equals(faultAfter, nextTry(fault, fail.why())), fail.mm());
        }
    }

    private static @Nullable Call nextTry(Call.Reserving fault, Storage.Why cause) {
        int tries = fault.tries() + 1;
        if (cause != Storage.Why.BUSY || tries >= Storage.TRIES) {
            return null;
        }
        return new Call.Reserving(fault.va(), fault.page(), fault.next(), tries, fault.allocating());
    }
}
