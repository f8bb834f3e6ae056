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

/** A step fails only for a cause. A kernel that always gave up would keep every invariant of states. */
final class FailureInvariants {
    static final List<Invariant> ALL = List.of(
            // The holder of a reference may still use the page. Without a cause, a step that gives up would do so
            // forever.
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

    private static void checkReferences(TakenStep step, Checks checks) {
        Machine m = step.before();
        Op op = step.op();
        if (op instanceof Reclaim.Drop drop) {
            checks.expect(step.failed() == (drop.busy() || isMappedOrHeld(m, drop.page())), drop.page());
        } else if (op instanceof Migrate.Move move) {
            checks.expect(step.failed() == (move.busy() || isMappedOrHeld(m, move.page())), move.page());
        } else if (op instanceof Split split) {
            checks.expect(step.failed() == (split.busy() || isMappedOrHeld(m, split.page())), split.page());
        } else if (op instanceof Ksm.Protect merge) {
            checks.expect(
                    step.failed() == (merge.busy() || mapsHeldPage(m, merge.mm(), merge.va(), 1)),
                    merge.mm(),
                    merge.va());
        } else if (op instanceof Collapse collapse && collapse.page() != null) {
            boolean isHeld = mapsHeldPage(m, collapse.mm(), collapse.va(), 1 << collapse.order());
            checks.expect(step.failed() == (collapse.busy() || isHeld), collapse.mm(), collapse.va());
        } else if (op instanceof LazyFree.Discard discard) {
            checkDiscard(step, discard.mm(), discard.va(), discard.busy(), checks);
        } else if (op instanceof Batch.Discard discard) {
            checkDiscard(step, discard.mm(), discard.va(), discard.busy(), checks);
        }
    }

    /** A store cancels MADV_FREE. It may race with the step, so the later state tells whether there was one. */
    private static void checkDiscard(TakenStep step, MmId mm, Va va, boolean busy, Checks checks) {
        Pfn page = step.before().alive(mm) ? step.before().mm(mm).page(va) : null;
        if (page != null) {
            boolean isHeld = busy || isHeld(step.before(), page);
            checks.expect(
                    step.failed()
                            ? isHeld
                                    || ReclaimInvariants.dirtyPages(step.after())
                                            .get(page.index())
                            : !isHeld,
                    mm,
                    va);
        }
    }

    private static boolean isMappedOrHeld(Machine m, Pfn page) {
        return m.mappingsOfFolio(page) > 0 || isHeld(m, page);
    }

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
                || m.pagesOf(page).stream().anyMatch(subpage -> m.mms().any(mm -> mm.holds(subpage) > 0));
    }

    /** A pin is the only reference that keeps a page from being unmapped. */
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

    /** A design with a full store, or with no need for memory, is judged on the step that it has chosen. */
    private static void checkSave(TakenStep step, Checks checks) {
        boolean hasNoMemory = step.failedWith(Errno.ENOMEM);
        if (step.op() instanceof Reclaim.Unmap unmap) {
            boolean isInjected = unmap.dup().nth() > 0 || failsOneOf(unmap.tagalloc(), 1);
            checks.expect(hasNoMemory == isInjected, unmap.mm(), unmap.va());
        } else if (step.op() instanceof Reclaim.Writeback write) {
            Machine before = step.before();
            int tagged = (int) before.pagesOf(write.page()).stream()
                    .filter(page -> before.page(page).tagged())
                    .count();
            // A design may also allocate for a folio without tags.
            checks.expect(hasNoMemory == failsOneOf(write.tagalloc(), Math.max(1, tagged)), write.page());
        } else if (step.op() instanceof Pageout.Writepage write) {
            checks.expect(hasNoMemory == failsOneOf(write.tagalloc(), 1), write.page());
        }
    }

    private static boolean failsOneOf(Op.Alloc failing, int allocations) {
        return failing.nth() >= 1 && failing.nth() <= allocations;
    }

    /** Only a busy block is tried again, and only so often. A signal or a lack of memory is reported as that. */
    private static void checkReservation(TakenStep step, Checks checks) {
        if (step.op() instanceof Storage.Fail fail && step.call(fail.mm()) instanceof Call.Reserving call) {
            Call next =
                    step.after().alive(fail.mm()) ? step.after().mm(fail.mm()).call() : null;
            boolean isReported = switch (fail.why()) {
                case BUSY -> step.failed() && !step.failedWith(Errno.EINTR);
                case SIGNAL -> step.failedWith(Errno.EINTR);
                case NOMEM -> step.failedWith(Errno.ENOMEM);
            };
            int tries = call.tries() + 1;
            boolean retries = fail.why() == Storage.Why.BUSY && tries < Storage.TRIES;
            Call again = new Call.Reserving(call.va(), call.page(), call.next(), tries, call.allocating());
            checks.expect(isReported && Objects.equals(next, retries ? again : null), fail.mm());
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

    private static void checkRetry(TakenStep step, Checks checks) {
        if (!step.failedWith(Errno.EAGAIN)) {
            return;
        }
        step.forChangedMms((id, old, now) -> {
            if (old.call() instanceof Call.Copying fault && now.call() == null) {
                Pte.Present entry = old.present(fault.va());
                checks.expect(
                        entry == null || !entry.page().equals(fault.from()) || entry.prot() != Prot.RO, id, fault.va());
            } else if (old.call() instanceof Call.SwappingIn fault && fault.page() != null && now.call() == null) {
                checks.expect(!isUndisturbed(step.before(), old, fault), id, fault.va());
            }
        });
    }

    /** A folio that nobody maps yet is mapped whole, so all its pages need matching swap entries in one VMA. */
    private static boolean isUndisturbed(Machine m, Mm mm, Call.SwappingIn fault) {
        Pfn page = fault.held();
        Pte.Swap entry = mm.swap(fault.va());
        if (entry == null || !fault.bypass() && !Objects.equals(fault.slot(), m.slotOf(page))) {
            return false;
        }
        for (Pfn subpage : m.mappingsOfFolio(page) == 0 ? m.pagesOf(page) : List.of(page)) {
            int distance = subpage.index() - page.index();
            int index = fault.va().index() + distance;
            if (index < 0
                    || index >= m.bounds().vas()
                    || !Objects.equals(
                            mm.swap(Va.of(index)), new Pte.Swap(fault.slot().plus(distance), entry.exclusive()))
                    || !Objects.equals(mm.vmas().get(Va.of(index)), mm.vmas().get(fault.va()))) {
                return false;
            }
        }
        return true;
    }
}
