package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.ZapReason;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.List;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Checks that PTEs follow their VMAs, and that VMAs follow the program's system calls. */
final class VmaInvariants {
    static final List<Invariant> ALL = List.of(
            // Hardware reads only the PTE, so a VMA protects nothing by itself.
            Invariant.named("PteFollowsVma")
                    .says(
                            "A PTE has a VMA, with its memory type, its read permission and at most its write permission, unless a call has yet to reach it.")
                    .onKernels(KernelCheck.none("VMAs are not read"))
                    .checkedBy((m, _, checks) -> checkPtes(m, checks)),
            Invariant.named("VmasChangeAsRequested")
                    .says("A system call gives its range the VMAs that it asks for, and no other VMA changes.")
                    .onKernels(KernelCheck.NEEDS_STEPS)
                    .checkedOnSteps(VmaInvariants::checkVmas));

    private VmaInvariants() {}

    // ---- PTEs follow their VMAs

    private static void checkPtes(Machine m, Checks checks) {
        m.mms().forEach((id, mm) -> {
            mm.ptes().forEach((va, pte) -> {
                if (!hasYetToReach(mm.call(), va)) {
                    Vma vma = mm.vmas().get(va);
                    checks.expect(vma != null && matchesVma(m, pte, vma), id, va);
                }
            });
        });
    }

    /** Whether a call has changed the VMA at an address, and has yet to change its PTE. */
    private static boolean hasYetToReach(@Nullable Call call, Va va) {
        if (call instanceof Call.Protecting protecting) {
            return va.isBetween(protecting.next(), protecting.last());
        }
        if (call instanceof Call.Zapping zapping) { // an unmap; MADV_DONTNEED changes no VMA
            return zapping.reason() != ZapReason.DONTNEED && va.isBetween(zapping.first(), zapping.last());
        }
        // A moving mremap first unmaps its destination and any truncated tail. During that phase, next() is null.
        return call instanceof Call.Moving moving && moving.next() == null && MoveRanges.isUnmapped(moving, va);
    }

    /**
     * Whether the PTE fits its VMA. It must map a shmem page if and only if the VMA is shared. A present PTE must also
     * have the VMA's memory type and read permission, and at most its write permission.
     */
    private static boolean matchesVma(Machine m, Pte pte, Vma vma) {
        boolean mapsShmem = pte instanceof Pte.Present present && m.file().holds(present.page());
        // A migration entry is exempt, since its page may have left the shmem file.
        if (!(pte instanceof Pte.Migration) && mapsShmem != vma.shared()) {
            return false;
        }
        if (!(pte instanceof Pte.Mapped entry)) { // a swap or migration entry has no permissions to compare
            return true;
        }
        // A waiting PTE is PROT_NONE, whatever its VMA allows, until a fault has reserved memory for the page's tags.
        boolean waitsForStorage = pte instanceof Pte.Present present && present.waits();
        boolean countsAsReadable = entry.prot().readable() || waitsForStorage;
        return entry.tagged() == vma.mte()
                && countsAsReadable == vma.prot().readable()
                && (!entry.prot().writable() || vma.prot().writable());
    }

    // ---- VMAs follow the system calls

    private static void checkVmas(TakenStep step, Checks checks) {
        VmaRequest request = VmaRequest.of(step.op(), step.before());
        step.after().mms().forEach((id, mmAfter) -> {
            Mm mmBefore = step.before().mms().get(id); // null if the step has created the address space
            if (mmBefore != null && step.call(id) instanceof Call.Moving mremap) {
                checkMovingMremap(id, mmBefore, mmAfter, step.failed() ? rollbackOf(mremap) : mremap, checks);
            } else if (request != null && request.mm().equals(id)) {
                checkEachPage(id, mmBefore, mmAfter, request, checks);
            } else if (mmBefore == null || mmBefore.vmas() != mmAfter.vmas()) {
                checkEachPage(id, mmBefore, mmAfter, /* request= */ null, checks);
            }
        });
    }

    /** Within the request's range, a page must have the requested VMA. Elsewhere it must keep its old VMA. */
    private static void checkEachPage(
            MmId id, @Nullable Mm mmBefore, Mm mmAfter, @Nullable VmaRequest request, Checks checks) {
        for (Va va : mmAfter.vmas().universe()) {
            // An exiting process must have no VMA, so it counts as having had none.
            Vma oldVma = mmBefore == null || mmAfter.exiting()
                    ? null
                    : mmBefore.vmas().get(va);
            Vma newVma = mmAfter.vmas().get(va);
            if (request != null && va.isIn(request.first(), request.len())) {
                checks.expect(Objects.equals(request.vmaAt(va, oldVma), newVma), id, va);
            } else if (!Objects.equals(oldVma, newVma)) { // unchanged pages are not counted as passed checks
                checks.expect(false, id, va);
            }
        }
    }

    /** An mremap that fails moves its pages back, so source and destination are exchanged. */
    private static Call.Moving rollbackOf(Call.Moving move) {
        return new Call.Moving(move.to(), move.size(), move.from(), move.len(), /* next= */ null, /* back= */ true);
    }

    /**
     * Checks a step of an mremap that moves {@code len} pages at {@code from} to {@code size} pages at {@code to}.
     * These two ranges are checked only when the call ends. No other VMA may ever change.
     */
    private static void checkMovingMremap(MmId id, Mm mmBefore, Mm mmAfter, Call.Moving move, Checks checks) {
        boolean hasEnded = mmAfter.call() == null;
        for (Va va : mmAfter.vmas().universe()) {
            boolean isInvolved = va.isIn(move.from(), move.len()) || va.isIn(move.to(), move.size());
            if (hasEnded || !isInvolved) {
                Vma expected = vmaAfterMove(mmBefore, move, va);
                checks.expect(Objects.equals(expected, mmAfter.vmas().get(va)), id, va);
            }
        }
    }

    private static @Nullable Vma vmaAfterMove(Mm mmBefore, Call.Moving move, Va va) {
        Vma movedVma = mmBefore.vmas().get(move.from());
        boolean isRollback = move.back(); // then the destination is the original range, which has kept its VMAs
        if (va.isIn(move.to(), move.size()) && !isRollback && movedVma != null) {
            return VmaRequest.advancedBy(movedVma, va.index() - move.to().index());
        }
        return va.isIn(move.from(), move.len()) ? null : mmBefore.vmas().get(va);
    }
}
