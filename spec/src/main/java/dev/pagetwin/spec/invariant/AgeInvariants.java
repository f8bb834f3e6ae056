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
 * The invariant of the access flag, which tells reclaim which folios are in use. A PTE is <em>young</em> if the flag is
 * set, and <em>old</em> if not; <em>aging</em> clears it. Each step is checked in two directions: a step that ages a
 * folio must make its PTE old, and each flag that changes must have a cause in the step. An access by another CPU that
 * races with the step ({@code hasRace}) may make any PTE young.
 */
final class AgeInvariants {
    // If aging has no effect, a folio is never reclaimed. If a PTE turns old without aging, its folio may be reclaimed
    // while in use.
    static final List<Invariant> ALL = List.of(Invariant.named("AccessFlagFollowsUse")
            .says("Aging a folio makes its PTEs old, nothing else does, and only an access makes an old PTE young.")
            .onKernels(KernelCheck.NEEDS_STEPS)
            .checkedOnSteps((step, checks) -> {
                checkAging(step, checks);
                step.forChangedMms((id, old, now) -> checkChanges(step, id, old, now, checks));
            }));

    private AgeInvariants() {}

    /**
     * Checks that an aging step has made its PTE old. {@code MADV_COLD} skips a folio that is mapped more than once.
     */
    private static void checkAging(TakenStep step, Checks checks) {
        if (step.op() instanceof Age.Reference aging) {
            expectOld(step, aging.mm(), aging.va(), checks);
        } else if (step.op() instanceof Age.Cold advice) {
            Machine m = step.before();
            Pfn page = step.pageBefore(advice.mm(), advice.va());
            // The folio is mapped once if it has as many PTEs as pages.
            if (page != null && m.mappingsOfFolio(page) == m.pagesOf(page).size()) {
                expectOld(step, advice.mm(), advice.va(), checks);
            }
        }
    }

    private static void expectOld(TakenStep step, MmId mm, Va va, Checks checks) {
        Pte.Present entry = step.presentAfter(mm, va);
        checks.expect(step.hasRace() || entry != null && entry.age() == AccessFlag.OLD, mm, va);
    }

    /** Checks that a PTE became old only if the step aged its folio, and young only if the step accessed it. */
    private static void checkChanges(TakenStep step, MmId id, Mm old, Mm now, Checks checks) {
        // States are immutable, so the same object means that no PTE has changed.
        if (old.ptes() == now.ptes()) {
            return;
        }
        old.ptes().forEach((va, pte) -> {
            if (pte instanceof Pte.Present was
                    && now.ptes().get(va) instanceof Pte.Present entry
                    && entry.age() != was.age()
                    && entry.page().equals(was.page())) {
                if (entry.age() == AccessFlag.OLD) {
                    boolean stepAgesFolio = isSameFolio(step, agedPage(step, id), was.page());
                    checks.expect(stepAgesFolio, id, va);
                } else if (entry.age() == AccessFlag.YOUNG && was.age() == AccessFlag.OLD) {
                    checks.expect(step.hasRace() || isSameFolio(step, accessedPage(step, id), was.page()), id, va);
                }
            }
        });
    }

    /** A page of the folio that the step ages in this address space, or null. */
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

    /** The page that the step accesses in this address space, or null. */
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
        // When reclaim fails to discard a large lazyfree folio, it restores the PTEs. If one of them was young, all of
        // them become young.
        if (step.op() instanceof Batch.Discard discard && discard.mm().equals(id)) {
            return step.pageBefore(id, discard.va());
        }
        if (step.op() instanceof DirtyPte dirtying && dirtying.mm().equals(id)) {
            return step.pageBefore(id, dirtying.va());
        }
        // A store that races with MADV_COLD accesses the folio that is being aged.
        return step.op() instanceof Age.Cold advice && advice.races() ? agedPage(step, id) : null;
    }

    private static boolean isSameFolio(TakenStep step, @Nullable Pfn page, Pfn other) {
        return page != null && step.before().head(page).equals(step.before().head(other));
    }
}
