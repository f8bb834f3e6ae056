package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Prot;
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
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.Objects;

/**
 * Checks that a step fails only for a cause, and does fail when there is a cause. The other invariants would not notice
 * a kernel that gave up on everything, since it would never reach a bad state.
 *
 * <p>A <em>call</em> is a system call or fault that takes several steps. A folio is <em>held</em> if a pin or a call in
 * progress has a reference on it. A step's arguments can inject two causes of failure: {@code busy} simulates another
 * task that holds the folio, and an {@link Op.Alloc} makes the {@code nth} allocation fail.
 * {@code checks.expect(condition, location...)} records one check.
 */
final class FailureInvariants {
    static final List<Invariant> ALL = List.of(
            // A step must not free, move or split a held folio, because the holder may still use it.
            Invariant.named("StepGivesUpOnConflict")
                    .says(
                            "Taking a folio away fails exactly if it is in use or an allocation fails, and a fault retries only if its PTEs no longer match its folio.")
                    .onKernels(KernelCheck.NEEDS_STEPS)
                    .checkedOnSteps((step, checks) -> {
                        checkReferences(step, checks);
                        checkUnmap(step, checks);
                        checkRetry(step, checks);
                        checkSave(step, checks);
                        checkReservation(step, checks);
                    }));

    private FailureInvariants() {}

    /** A step that takes a folio away from its users must fail exactly if the folio is still in use. */
    private static void checkReferences(TakenStep step, Checks checks) {
        Machine m = step.before();
        Op op = step.op();
        if (op instanceof Reclaim.Drop drop) {
            checks.expect(step.failed() == (drop.busy() || isMappedOrHeld(m, drop.page())), drop.page());
        } else if (op instanceof Migrate.Move move) {
            checks.expect(step.failed() == (move.busy() || isMappedOrHeld(m, move.page())), move.page());
        } else if (op instanceof Split split) {
            checks.expect(step.failed() == (split.busy() || isMappedOrHeld(m, split.page())), split.page());
        } else if (op instanceof Ksm.Protect merge) { // KSM and collapse work on mapped pages, so only holders count
            checks.expect(
                    step.failed() == (merge.busy() || mapsHeldPage(m, merge.mm(), merge.va(), /* len= */ 1)),
                    merge.mm(),
                    merge.va());
        } else if (op instanceof Collapse collapse && collapse.page() != null) { // null: its allocation fails
            boolean isHeld = mapsHeldPage(m, collapse.mm(), collapse.va(), 1 << collapse.order());
            checks.expect(step.failed() == (collapse.busy() || isHeld), collapse.mm(), collapse.va());
        } else if (op instanceof LazyFree.Discard discard) {
            checkDiscard(step, discard.mm(), discard.va(), discard.busy(), checks);
        } else if (op instanceof Batch.Discard discard) {
            checkDiscard(step, discard.mm(), discard.va(), discard.busy(), checks);
        }
    }

    /**
     * The discard of a lazyfree page must fail if the page is held. It may also fail if the page was written since
     * {@code MADV_FREE}. Such a write may race with the step, so the dirty state is read after the step.
     */
    private static void checkDiscard(TakenStep step, MmId mm, Va va, boolean busy, Checks checks) {
        Pfn page = step.before().alive(mm) ? step.before().mm(mm).page(va) : null;
        if (page != null) {
            boolean isHeld = busy || isHeld(step.before(), page);
            // A failure needs a cause: the page is held, or it is dirty. A success needs a page that is not held.
            if (step.failed()) {
                checks.expect(
                        isHeld || ReclaimInvariants.dirtyPages(step.after()).get(page.index()), mm, va);
            } else {
                checks.expect(!isHeld, mm, va);
            }
        }
    }

    private static boolean isMappedOrHeld(Machine m, Pfn page) {
        return m.mappingsOfFolio(page) > 0 || isHeld(m, page);
    }

    /** Whether a PTE of the {@code len} pages from {@code first} maps a held folio. */
    private static boolean mapsHeldPage(Machine m, MmId mm, Va first, int len) {
        return m.alive(mm)
                && m.bounds().vaIds().stream()
                        .anyMatch(va -> va.isIn(first, len)
                                && m.mm(mm).ptes().get(va) instanceof Pte.Present entry
                                && isHeld(m, entry.page()));
    }

    /** Whether a device or a call in progress has a reference on the page's folio. */
    static boolean isHeld(Machine m, Pfn page) {
        return m.pinsOfFolio(page) > 0
                || m.pagesOf(page).stream().anyMatch(subpage -> m.mms().any(mm -> mm.holds(subpage) > 0)); // by a call
    }

    /**
     * An unmap may fail with EBUSY only if its page is pinned. Writing a shmem page to swap must fail with ENOSPC
     * exactly if no swap slot was found, which the step shows by a null {@code slot()}.
     */
    private static void checkUnmap(TakenStep step, Checks checks) {
        if (step.op() instanceof Migrate.Unmap unmap) {
            expectBusyOnlyIfPinned(step, unmap.mm(), unmap.va(), checks);
        } else if (step.op() instanceof Pmd.Unmap unmap) {
            expectBusyOnlyIfPinned(step, unmap.mm(), unmap.va(), checks);
        } else if (step.op() instanceof Reclaim.Unmap unmap) {
            expectBusyOnlyIfPinned(step, unmap.mm(), unmap.va(), checks);
        } else if (step.op() instanceof Pageout.Writepage write) {
            checks.expect(step.failedWith(Errno.ENOSPC) == (write.slot() == null), write.page());
        }
    }

    /**
     * A step that saves tags must fail with ENOMEM exactly if an allocation failure was injected. The code under test
     * may allocate more or less often than Linux, and so miss or hit the failure. That needs no care here: the checker
     * ({@code Refinement}) has already adjusted the step's injected failure to match what that code did.
     */
    private static void checkSave(TakenStep step, Checks checks) {
        boolean hasNoMemory = step.failedWith(Errno.ENOMEM);
        if (step.op() instanceof Reclaim.Unmap unmap) {
            // An unmap allocates in swap_duplicate (dup) and for the tags (tagalloc). nth() == 0 injects nothing.
            boolean isInjected = unmap.dup().nth() > 0 || failsWithin(unmap.tagalloc(), 1);
            checks.expect(hasNoMemory == isInjected, unmap.mm(), unmap.va());
        } else if (step.op() instanceof Reclaim.Writeback write) {
            Machine before = step.before();
            int tagged = (int) before.pagesOf(write.page()).stream()
                    .filter(page -> before.page(page).tagged())
                    .count();
            // Linux allocates once for each tagged page. Other code may allocate even for a folio without tags.
            checks.expect(hasNoMemory == failsWithin(write.tagalloc(), Math.max(1, tagged)), write.page());
        } else if (step.op() instanceof Pageout.Writepage write) {
            checks.expect(hasNoMemory == failsWithin(write.tagalloc(), 1), write.page());
        }
    }

    /** Whether the injected failure hits one of the first {@code allocations} allocations. */
    private static boolean failsWithin(Op.Alloc failing, int allocations) {
        return failing.nth() >= 1 && failing.nth() <= allocations;
    }

    /**
     * Checks a failed reservation. On some machines, the RAM for tags is lent to data, and a fault must reserve it
     * block by block. If a block cannot be reserved, the errno must fit the cause, and the fault must end. The
     * exception is a busy block: the fault tries that {@link Storage#TRIES} times in all.
     */
    private static void checkReservation(TakenStep step, Checks checks) {
        if (step.op() instanceof Storage.Fail fail && step.call(fail.mm()) instanceof Call.Reserving call) {
            Call callAfter =
                    step.after().alive(fail.mm()) ? step.after().mm(fail.mm()).call() : null;
            boolean errnoFits = switch (fail.why()) {
                case BUSY -> step.failed() && !step.failedWith(Errno.EINTR);
                case SIGNAL -> step.failedWith(Errno.EINTR);
                case NOMEM -> step.failedWith(Errno.ENOMEM);
            };
            int tries = call.tries() + 1;
            boolean retries = fail.why() == Storage.Why.BUSY && tries < Storage.TRIES;
            Call retriedCall = new Call.Reserving(call.va(), call.page(), call.next(), tries, call.allocating());
            // For a retry, the same call must go on, with one more try counted. Otherwise the call must have ended.
            checks.expect(errnoFits && Objects.equals(callAfter, retries ? retriedCall : null), fail.mm());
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

    /** A COW fault or a swap fault may end with EAGAIN only if its PTE or its page has changed meanwhile. */
    private static void checkRetry(TakenStep step, Checks checks) {
        if (!step.failedWith(Errno.EAGAIN)) {
            return;
        }
        step.forChangedMms((id, old, now) -> {
            // Look for a COW fault (Copying) or a swap fault that has ended in this step.
            if (old.call() instanceof Call.Copying fault && now.call() == null) {
                Pte.Present entry = old.present(fault.va());
                boolean pteChanged = entry == null || !entry.page().equals(fault.from()) || entry.prot() != Prot.RO;
                checks.expect(pteChanged, id, fault.va());
            } else if (old.call() instanceof Call.SwappingIn fault && fault.page() != null && now.call() == null) {
                checks.expect(!canStillMap(step.before(), old, fault), id, fault.va());
            }
        });
    }

    /**
     * Whether a swap fault can still map its page: the swap entry and the swap cache are as the fault found them. If
     * nobody maps the folio yet, the fault maps all its pages, so each of them needs a matching swap entry in the same
     * VMA.
     */
    private static boolean canStillMap(Machine m, Mm mm, Call.SwappingIn fault) {
        Pfn page = fault.held(); // the page that the fault has read or found
        Pte.Swap entry = mm.swap(fault.va());
        if (entry == null || (!fault.bypass() && !Objects.equals(fault.slot(), m.slotOf(page)))) {
            return false;
        }
        List<Pfn> pagesToMap = m.mappingsOfFolio(page) == 0 ? m.pagesOf(page) : List.of(page);
        for (Pfn subpage : pagesToMap) {
            // The pages, their addresses and their slots must all be consecutive: page + 1 needs slot + 1 at va + 1.
            int distance = subpage.index() - page.index();
            int index = fault.va().index() + distance;
            if (index < 0 || index >= m.bounds().vas()) {
                return false;
            }
            Va va = Va.of(index);
            Pte.Swap expected = new Pte.Swap(fault.slot().plus(distance), entry.exclusive());
            if (!Objects.equals(mm.swap(va), expected)
                    || !Objects.equals(mm.vmas().get(va), mm.vmas().get(fault.va()))) {
                return false;
            }
        }
        return true;
    }
}
