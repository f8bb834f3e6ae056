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
 * Checks the two decisions that depend on whether a folio is shared:
 *
 * <ul>
 *   <li>A write fault must reuse a page that is marked exclusive. An unmarked page must be copied if it has another
 *       user. If it has none, a small page must be reused, and a page of a large folio may be reused or copied.
 *   <li>{@code MADV_FREE} must make an unlocked folio lazyfree (discardable), unless someone else could lose data.
 * </ul>
 */
final class SharingInvariants {
    // NEEDS_STEPS: neither rule is checked on real kernels, which show only whole calls and not single steps.
    static final List<Invariant> ALL = List.of(
            // If a shared page were reused, other processes would see the store. If an unshared page were copied, a
            // device that has pinned it would go on using the old page.
            Invariant.named("OnlySharedPageIsCopied")
                    .says(
                            "A write or unshare fault reuses a page only if nobody else refers to it, and copies a small page only if somebody does.")
                    .onKernels(KernelCheck.NEEDS_STEPS)
                    .checkedOnSteps(SharingInvariants::checkFault),

            // After MADV_FREE, a page may legally keep its content. So if the kernel ignored the advice, no check of
            // page contents would fail. Only this rule notices that.
            Invariant.named("MadvFreeMarksOwnFolio")
                    .says(
                            "MADV_FREE makes a whole, unlocked folio lazyfree exactly if nobody else has it, or only through dirty PTEs.")
                    .onKernels(KernelCheck.NEEDS_STEPS)
                    .checkedOnSteps(SharingInvariants::checkMadvFree));

    private SharingInvariants() {}

    /**
     * Checks a write fault (Cow) or an unshare fault (Unshare). A fault is {@code busy} if some other task briefly
     * holds a reference on the page. That always justifies a copy, so such a copy is not checked.
     */
    private static void checkFault(TakenStep step, Checks checks) {
        Op op = step.op();
        PageFault reusingWrite = PageFault.reusing(op);
        if (reusingWrite != null) {
            checkReuse(step, reusingWrite.mm(), reusingWrite.va(), checks);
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
     * An exclusive page must never be copied. Otherwise, a small page may be copied only if it has another user. A page
     * of a large folio may be copied even without one, because Linux releases differ in when they reuse such a page.
     */
    private static void checkCopy(TakenStep step, MmId mm, Va va, Checks checks) {
        Machine m = step.before();
        Pfn page = step.pageBefore(mm, va);
        if (page != null) {
            checks.expect(!m.page(page).exclusive() && (m.folio(page).large() || hasOtherUser(m, mm, page)), mm, va);
        }
    }

    private static void checkMadvFree(TakenStep step, Checks checks) {
        if (step.op() instanceof LazyFree.Mark advice) {
            checkLazyFreeFlag(step, advice.mm(), advice.va(), /* isForLargeFolios= */ false, checks);
        } else if (step.op() instanceof Batch.Free advice) {
            checkLazyFreeFlag(step, advice.mm(), advice.va(), /* isForLargeFolios= */ true, checks);
        }
    }

    /**
     * Checks that the folio becomes lazyfree exactly when it should. The model has one {@code MADV_FREE} operation for
     * small folios and one for large. Neither may make a folio of the other size lazyfree.
     */
    private static void checkLazyFreeFlag(TakenStep step, MmId mm, Va va, boolean isForLargeFolios, Checks checks) {
        Machine m = step.before();
        Pfn page = step.pageBefore(mm, va);
        if (page == null || m.folio(page).locked() || m.folio(page).lazyFree()) {
            return;
        }
        boolean opHandlesThisSize = m.folio(page).large() == isForLargeFolios;
        boolean mustBecomeLazyFree = opHandlesThisSize
                && (!isContentNeededByOthers(m, mm, page) || isProtectedByOthersDirtyPtes(m, mm, page));
        Machine after = step.after();
        // The page must stay allocated in either case.
        checks.expect(!after.free(page) && after.folio(page).lazyFree() == mustBecomeLazyFree, mm, va);
    }

    /**
     * Whether the folio may become lazyfree although other processes map it. Linux allows that if all their PTEs are
     * dirty, since a dirty PTE keeps reclaim from discarding the folio. The folio itself must be clean, not in the swap
     * cache, and not a KSM page.
     */
    private static boolean isProtectedByOthersDirtyPtes(Machine m, MmId mm, Pfn page) {
        Folio folio = m.folio(page);
        Predicate<Pte> isCleanPteOfFolio = pte -> pte instanceof Pte.Present entry
                && !entry.dirty()
                && m.head(entry.page()).equals(m.head(page));
        boolean othersPtesAreDirty = m.mms().keys().stream()
                .noneMatch(other -> !other.equals(mm) && m.mm(other).ptes().any(isCleanPteOfFolio));
        return othersPtesAreDirty && !folio.dirty() && !folio.cached() && !folio.ksm();
    }

    private static boolean hasOtherUser(Machine m, MmId mm, Pfn page) {
        return isContentNeededByOthers(m, mm, page)
                || m.folio(page).locked()
                || FolioQueries.isPinnedOrHeldByCall(m, page);
    }

    private static boolean isContentNeededByOthers(Machine m, MmId mm, Pfn page) {
        Folio folio = m.folio(page);
        return folio.ksm() || folio.writeback() || hasOtherMapping(m, mm, page) || hasSwapEntry(m, page);
    }

    /**
     * Whether another process maps the folio, or this process has more PTEs for it than it has pages. For example, a
     * former KSM page can be mapped twice in one process.
     */
    private static boolean hasOtherMapping(Machine m, MmId mm, Pfn page) {
        Pfn head = m.head(page);
        int ownPtes = m.mm(mm)
                .ptes()
                .count(Pte.Present.class, pte -> m.head(pte.page()).equals(head));
        int totalPtes = m.mappingsOfFolio(page);
        return totalPtes > ownPtes || totalPtes > m.folio(page).pages();
    }

    private static boolean hasSwapEntry(Machine m, Pfn page) {
        for (Pfn subpage : m.pagesOf(page)) {
            SlotId slot = m.slotOf(subpage);
            if (slot != null && m.users(slot) > 0) {
                return true;
            }
        }
        return false;
    }
}
