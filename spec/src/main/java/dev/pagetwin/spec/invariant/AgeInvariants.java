package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Age;
import dev.pagetwin.spec.op.access.DirtyPte;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.state.AccessFlag;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The invariant of the access flag, which tells reclaim which folios are in use. Reclaim, {@code MADV_COLD}, and
 * {@code MADV_FREE} on a large folio clear the flag, which is called aging.
 *
 * <p>Each step is checked in two directions: a step that ages a folio must make its PTE old, and each flag that changes
 * must have a cause in the step. If {@code step.hasRace()}, another CPU has accessed memory during the step, and may
 * have made any PTE young.
 */
final class AgeInvariants {
    // If aging has no effect, a folio is never reclaimed. If a PTE turns old without aging, its folio may be reclaimed
    // while in use.
    static final List<Invariant> ALL = List.of(Invariant.named("AccessFlagFollowsUse")
            .says("Aging a folio makes its PTEs old, nothing else does, and only an access makes an old PTE young.")
            .onKernels(KernelCheck.NEEDS_STEPS)
            .checkedOnSteps((step, checks) -> {
                checkAging(step, checks);
                step.forChangedMms((id, mmBefore, mmAfter) -> checkChanges(step, id, mmBefore, mmAfter, checks));
            }));

    private AgeInvariants() {}

    /** {@code MADV_COLD} skips a shared folio. */
    private static void checkAging(TakenStep step, Checks checks) {
        if (step.op() instanceof Age.Reference aging) {
            expectOld(step, aging.mm(), aging.va(), checks);
        } else if (step.op() instanceof Age.Cold advice) {
            Machine m = step.before();
            Pfn page = step.pageBefore(advice.mm(), advice.va());
            if (page != null && m.mappingsOfFolio(page) == m.pagesOf(page).size()) {
                expectOld(step, advice.mm(), advice.va(), checks);
            }
        }
    }

    private static void expectOld(TakenStep step, MmId mm, Va va, Checks checks) {
        Pte.Present entry = step.presentAfter(mm, va);
        checks.expect(step.hasRace() || entry != null && entry.age() == AccessFlag.OLD, mm, va);
    }

    /** Checks that a PTE became old only if the step aged its folio, and young only if the folio was accessed. */
    private static void checkChanges(TakenStep step, MmId id, Mm mmBefore, Mm mmAfter, Checks checks) {
        // States are immutable, so the same object means that no PTE has changed.
        if (mmBefore.ptes() == mmAfter.ptes()) {
            return;
        }
        mmBefore.ptes().forEach((va, pte) -> {
            if (pte instanceof Pte.Present before
                    && mmAfter.ptes().get(va) instanceof Pte.Present after
                    && after.age() != before.age()
                    && after.page().equals(before.page())) {
                // The flag has a third value, UNKNOWN. A change to UNKNOWN, or from it to YOUNG, is not checked.
                if (after.age() == AccessFlag.OLD) {
                    boolean stepAgesFolio = isSameFolio(step, agedPage(step, id), before.page());
                    checks.expect(stepAgesFolio, id, va);
                } else if (after.age() == AccessFlag.YOUNG && before.age() == AccessFlag.OLD) {
                    boolean wasAccessed = step.hasRace() || isSameFolio(step, accessedPage(step, id), before.page());
                    checks.expect(wasAccessed, id, va);
                }
            }
        });
    }

    private static @Nullable Pfn agedPage(TakenStep step, MmId id) {
        Op op = step.op();
        if (op instanceof Age.Reference aging && aging.mm().equals(id)) {
            return step.pageBefore(id, aging.va());
        }
        if (op instanceof Age.Cold advice && advice.mm().equals(id)) {
            return step.pageBefore(id, advice.va());
        }
        return op instanceof Batch.Free advice && advice.mm().equals(id) ? step.pageBefore(id, advice.va()) : null;
    }

    private static @Nullable Pfn accessedPage(TakenStep step, MmId id) {
        MemoryAccess access = MemoryAccess.of(step);
        if (access != null && access.mm().equals(id)) {
            return step.pageBefore(id, access.va());
        }
        // A write fault that reuses the mapped page, and does not copy it, is an access too.
        PageFault fault = PageFault.reusing(step.op());
        if (fault != null && fault.mm().equals(id)) {
            return step.pageBefore(id, fault.va());
        }
        // Reclaim may fail to discard a large lazyfree folio, and then restores its PTEs. If only some were dirty, the
        // young and dirty bits are merged, which can make an old PTE young. So this counts as an access.
        if (step.op() instanceof Batch.Discard discard && discard.mm().equals(id)) {
            return step.pageBefore(id, discard.va());
        }
        // A fault that makes a PTE dirty in advance of a store counts as an access too.
        if (step.op() instanceof DirtyPte dirtying && dirtying.mm().equals(id)) {
            return step.pageBefore(id, dirtying.va());
        }
        // With races(), a store runs during MADV_COLD. That store accesses the folio that is being aged.
        return step.op() instanceof Age.Cold advice && advice.races() ? agedPage(step, id) : null;
    }

    private static boolean isSameFolio(TakenStep step, @Nullable Pfn page, Pfn other) {
        return page != null && step.before().head(page).equals(step.before().head(other));
    }
}
