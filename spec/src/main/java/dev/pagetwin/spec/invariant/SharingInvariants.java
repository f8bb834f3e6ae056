package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.fork.Cow;
import dev.pagetwin.spec.op.fork.Unshare;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.swap.LazyFree;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.function.Predicate;

/**
 * Checks the two decisions that depend on whether a folio is shared. A write fault must reuse a page that has no other
 * user, and must copy a page that has another user. {@code MADV_FREE} must make a folio lazyfree, so that reclaim may
 * discard it, exactly if no other process can lose data by that.
 *
 * <p>Here an <em>owner</em> needs the folio's content. A <em>user</em> is an owner, or merely holds a lock or a
 * reference.
 */
final class SharingInvariants {
    static final List<Invariant> ALL = List.of(
            // Reusing a shared page would show the store to other processes. Copying an unshared page would leave a
            // device that has pinned it with the old page.
            Invariant.named("OnlySharedPageIsCopied")
                    .says(
                            "A write or unshare fault reuses a page only if nobody else refers to it, and copies a small page only if somebody does.")
                    .onKernels(KernelCheck.NEEDS_STEPS)
                    .checkedOnSteps(SharingInvariants::checkFault),

            // After MADV_FREE a page may keep its content or become zero. So the content invariants cannot notice that
            // the advice was ignored, and only this rule does.
            Invariant.named("MadvFreeMarksOwnFolio")
                    .says(
                            "MADV_FREE makes a whole, unlocked folio lazyfree exactly if nobody else has it, or only through dirty PTEs.")
                    .onKernels(KernelCheck.NEEDS_STEPS)
                    .checkedOnSteps((step, checks) -> {
                        if (step.op() instanceof LazyFree.Mark advice) {
                            checkAdvice(step, advice.mm(), advice.va(), /* large= */ false, checks);
                        } else if (step.op() instanceof Batch.Free advice) {
                            checkAdvice(step, advice.mm(), advice.va(), /* large= */ true, checks);
                        }
                    }));

    private SharingInvariants() {}

    private static void checkFault(TakenStep step, Checks checks) {
        // With busy(), a transient reference is injected, which is reason enough for a copy.
        Op op = step.op();
        PageFault reuse = PageFault.reusing(op);
        if (reuse != null) {
            checkReuse(step, reuse.mm(), reuse.va(), checks);
        } else if (op instanceof Unshare.Reuse fault) {
            checkReuse(step, fault.mm(), fault.va(), checks);
        } else if (op instanceof Cow.Copy fault && !fault.busy()) {
            checkCopy(step, fault.mm(), fault.va(), checks);
        } else if (op instanceof Unshare.Copy fault && !fault.busy()) {
            checkCopy(step, fault.mm(), fault.va(), checks);
        }
    }

    /**
     * A page that is not yet exclusive may be reused only if it has no other user. It must then leave the swap cache,
     * because a store would outdate the copy in swap.
     */
    private static void checkReuse(TakenStep step, MmId mm, Va va, Checks checks) {
        Machine m = step.before();
        Pfn page = step.pageBefore(mm, va);
        if (page != null && !m.page(page).exclusive()) {
            checks.expect(!hasOtherUser(m, mm, page) && step.after().slotOf(page) == null, mm, va);
        }
    }

    /**
     * A small page may be copied only if it has another user. Linux releases differ for large folios, so those may
     * always be copied.
     */
    private static void checkCopy(TakenStep step, MmId mm, Va va, Checks checks) {
        Machine m = step.before();
        Pfn page = step.pageBefore(mm, va);
        if (page != null) {
            checks.expect(!m.page(page).exclusive() && (m.folio(page).large() || hasOtherUser(m, mm, page)), mm, va);
        }
    }

    /**
     * Checks the result of {@code MADV_FREE} on an unlocked folio that is not lazyfree yet.
     *
     * @param large whether the operation is the one for large folios; each operation skips folios of the other kind
     */
    private static void checkAdvice(TakenStep step, MmId mm, Va va, boolean large, Checks checks) {
        Machine m = step.before();
        Pfn page = step.pageBefore(mm, va);
        if (page != null && !m.folio(page).locked() && !m.folio(page).lazyFree()) {
            boolean mustBecomeLazyFree = m.folio(page).large() == large
                    && (!hasOtherOwner(m, mm, page) || isProtectedByOthersDirtyPtes(m, mm, page));
            checks.expect(
                    !step.after().free(page) && step.after().folio(page).lazyFree() == mustBecomeLazyFree, mm, va);
        }
    }

    /**
     * Whether the folio may become lazyfree although other processes map it. Linux allows that if all their PTEs are
     * dirty, since a dirty PTE keeps reclaim from discarding the folio. The folio itself must be clean, not in the swap
     * cache, and not a KSM page.
     */
    private static boolean isProtectedByOthersDirtyPtes(Machine m, MmId mm, Pfn page) {
        Folio folio = m.folio(page);
        Predicate<Pte> isClean = pte -> pte instanceof Pte.Present entry
                && !entry.dirty()
                && m.head(entry.page()).equals(m.head(page));
        boolean othersAreDirty = m.mms().keys().stream()
                .noneMatch(other -> !other.equals(mm) && m.mm(other).ptes().any(isClean));
        return othersAreDirty && !folio.dirty() && !folio.cached() && !folio.ksm();
    }

    private static boolean hasOtherUser(Machine m, MmId mm, Pfn page) {
        return hasOtherOwner(m, mm, page) || m.folio(page).locked() || FailureInvariants.isHeld(m, page);
    }

    /**
     * Whether another process, a swap entry, KSM or the swap device needs the folio's content. A second mapping in the
     * same process counts as another owner too. That happens with a former KSM page.
     */
    private static boolean hasOtherOwner(Machine m, MmId mm, Pfn page) {
        Folio folio = m.folio(page);
        Pfn head = m.head(page);
        int ownMappings = m.mm(mm)
                .ptes()
                .count(Pte.Present.class, pte -> m.head(pte.page()).equals(head));
        // One owner accounts for at most one PTE per page.
        int ptesOfOneOwner = Math.min(ownMappings, folio.pages());
        if (folio.ksm() || folio.writeback() || m.mappingsOfFolio(page) > ptesOfOneOwner) {
            return true;
        }
        for (Pfn subpage : m.pagesOf(page)) {
            SlotId slot = m.slotOf(subpage);
            if (slot != null && m.users(slot) > 0) {
                return true;
            }
        }
        return false;
    }
}
