package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.ForkAdvice;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.ZapReason;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.MadviseFork;
import dev.pagetwin.spec.op.vma.Mlock;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.op.vma.Munlock;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks that PTEs follow their VMAs, and that VMAs follow the program's system calls. The model stores a separate
 * {@link Vma} for each page. A system call may take several steps, and {@code mm.call()} is the one in progress.
 * {@code checks.expect(holds, location...)} records one check.
 *
 * <p>For the second invariant, each system call is translated to a {@link Request}: a range, and the VMA that each page
 * of the range must have afterwards. This class shares no code with the operations, so it cannot repeat their mistakes.
 */
final class VmaInvariants {
    static final List<Invariant> ALL = List.of(
            // Hardware reads only the PTE, so a VMA protects nothing by itself.
            Invariant.named("PteFollowsVma")
                    .says(
                            "A PTE has a VMA, with its memory type, its read permission and at most its write permission, unless a call has yet to reach it.")
                    .onKernels(KernelCheck.none("VMAs are not read"))
                    .checkedBy((m, accounting, checks) -> m.mms()
                            .forEach((id, mm) -> mm.ptes().forEach((va, pte) -> {
                                if (!isPending(mm.call(), va)) {
                                    Vma vma = mm.vmas().get(va);
                                    checks.expect(vma != null && matchesVma(m, pte, vma), id, va);
                                }
                            }))),
            Invariant.named("VmasChangeAsRequested")
                    .says("A system call gives its range the VMAs that it asks for, and no other VMA changes.")
                    .onKernels(KernelCheck.NEEDS_STEPS)
                    .checkedOnSteps(VmaInvariants::checkVmas));

    private VmaInvariants() {}

    /** Whether a call has changed the VMA at an address, and has yet to change its PTE. */
    private static boolean isPending(@Nullable Call call, Va va) {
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
     * Whether the PTE fits its VMA. It must map a shmem page if and only if the VMA is shared. A valid PTE must also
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
        // Such a PTE is PROT_NONE, whatever its VMA allows, until the kernel has reserved memory for the page's tags.
        boolean waitsForStorage = pte instanceof Pte.Present present && present.waits();
        return entry.tagged() == vma.mte()
                && (entry.prot().readable() || waitsForStorage) == vma.prot().readable()
                && (!entry.prot().writable() || vma.prot().writable());
    }

    /** Maps the old VMA of one page to the VMA that a call asks for there. Null stands for no VMA. */
    private interface Change {
        @Nullable
        Vma apply(@Nullable Vma old, int pagesIntoRange);
    }

    /** A call's request: apply {@code change} to each of the {@code len} pages from {@code first}. */
    private record Request(MmId mm, Va first, int len, Change change) {}

    /** Checks each page: within the requested range it has the requested VMA, and elsewhere its old one. */
    private static void checkVmas(TakenStep step, Checks checks) {
        Request request = request(step.op(), step.before());
        step.after().mms().forEach((id, now) -> {
            Mm old = step.before().mms().get(id);
            Request ownRequest = request != null && request.mm().equals(id) ? request : null;
            if (old != null && step.call(id) instanceof Call.Moving move) {
                // A step that fails turns the move into its rollback, with source and destination exchanged.
                Call.Moving rollback = new Call.Moving(
                        move.to(), move.size(), move.from(), move.len(), /* next= */ null, /* back= */ true);
                checkMove(id, old, now, step.failed() ? rollback : move, checks);
            } else if (ownRequest != null || old == null || old.vmas() != now.vmas()) { // same object: no change
                checkEachPage(id, old, now, ownRequest, checks);
            }
        });
    }

    /**
     * Checks one address space. {@code old} is null if the step has created the address space. {@code request} is null
     * if the step makes no request for it.
     */
    private static void checkEachPage(MmId id, @Nullable Mm old, Mm now, @Nullable Request request, Checks checks) {
        for (Va va : now.vmas().universe()) {
            Vma oldVma = old == null || now.exiting() ? null : old.vmas().get(va); // exit leaves no VMA
            Vma newVma = now.vmas().get(va);
            if (request != null && va.isIn(request.first(), request.len())) {
                int pagesIntoRange = va.index() - request.first().index();
                checks.expect(Objects.equals(request.change().apply(oldVma, pagesIntoRange), newVma), id, va);
            } else if (!Objects.equals(oldVma, newVma)) {
                // A page outside the request has changed. Unchanged pages are not recorded as passed checks.
                checks.expect(false, id, va);
            }
        }
    }

    /**
     * Checks a step of an mremap that moves {@code len} pages at {@code from} to {@code size} pages at {@code to}.
     * These two ranges are checked only when the call ends, and no other VMA may ever change. In a rollback ({@code
     * back}), {@code to} is the original range, which has kept its VMAs.
     */
    private static void checkMove(MmId id, Mm old, Mm now, Call.Moving move, Checks checks) {
        Vma source = old.vmas().get(move.from());
        for (Va va : now.vmas().universe()) {
            boolean isSource = va.isIn(move.from(), move.len());
            boolean isTarget = va.isIn(move.to(), move.size());
            Vma expected = isSource ? null : old.vmas().get(va); // at the end the source has no VMA
            if (isTarget && !move.back() && source != null) {
                expected = advancedBy(source, va.index() - move.to().index());
            }
            if (now.call() == null || (!isSource && !isTarget)) { // the call has ended, or the page is not involved
                checks.expect(Objects.equals(expected, now.vmas().get(va)), id, va);
            }
        }
    }

    /**
     * Returns the request that the operation makes, or null if it makes none. A moving mremap is left to checkMove. In
     * each lambda, {@code i} is a page's index in the range, and {@code old} its previous VMA. mmap keeps an old VMA.
     */
    private static @Nullable Request request(Op op, Machine m) {
        if (op instanceof Mmap call) {
            return new Request(
                    call.mm(),
                    call.va(),
                    call.len(),
                    (old, i) -> old == null ? newVma(call.prot(), call.mte(), /* offset= */ null) : old);
        }
        if (op instanceof Shmem.Mmap call) {
            Vma first = newVma(call.prot(), call.mte(), call.off());
            return new Request(call.mm(), call.va(), call.len(), (old, i) -> old == null ? advancedBy(first, i) : old);
        }
        if (op instanceof Munmap call) {
            return new Request(call.mm(), call.va(), call.len(), (old, i) -> null);
        }
        if (op instanceof Exit call) {
            return new Request(call.mm(), Va.of(0), m.bounds().vas(), (old, i) -> null);
        }
        if (op instanceof Fork call && m.alive(call.mm())) {
            return new Request(call.child(), Va.of(0), m.bounds().vas(), (old, i) -> {
                Vma inParent = m.mm(call.mm()).vmas().get(Va.of(i));
                // fork(2): a child inherits neither memory locks nor MADV_DONTFORK ranges.
                return inParent == null || inParent.dontCopy() ? null : withLock(inParent, /* locked= */ false);
            });
        }
        if (op instanceof Mremap call && call.to() == null && m.alive(call.mm())) {
            // Without a destination, mremap shrinks or grows the range in place, from len() to size() pages.
            Vma first = m.mm(call.mm()).vmas().get(call.va());
            if (first == null || call.size() <= call.len()) {
                return new Request(call.mm(), call.va(), call.len(), (old, i) -> i < call.size() ? old : null);
            }
            return new Request(call.mm(), call.va(), call.size(), (old, i) -> old == null ? advancedBy(first, i) : old);
        }
        return attributeRequest(op);
    }

    /** The request of a call that only changes attributes of existing VMAs, or null. */
    private static @Nullable Request attributeRequest(Op op) {
        if (op instanceof Mprotect call) {
            return changeExistingVmas(
                    call.mm(),
                    call.va(),
                    call.len(),
                    old -> new Vma(
                            call.prot(),
                            call.mte() || old.mte(), // mprotect cannot clear VM_MTE
                            old.offset(),
                            old.locked(),
                            old.dontCopy(),
                            old.wipeOnFork()));
        }
        if (op instanceof Mlock call) {
            return changeExistingVmas(call.mm(), call.va(), call.len(), old -> withLock(old, /* locked= */ true));
        }
        if (op instanceof Munlock call) {
            return changeExistingVmas(call.mm(), call.va(), call.len(), old -> withLock(old, /* locked= */ false));
        }
        return op instanceof MadviseFork call
                ? changeExistingVmas(call.mm(), call.va(), call.len(), old -> withAdvice(old, call.advice()))
                : null;
    }

    private static Vma newVma(Prot prot, boolean mte, @Nullable Offset offset) {
        return new Vma(prot, mte, offset, /* locked= */ false, /* dontCopy= */ false, /* wipeOnFork= */ false);
    }

    /** The attributes that the same VMA has {@code pages} pages further on: only the file offset differs. */
    private static Vma advancedBy(Vma vma, int pages) {
        Offset first = vma.offset();
        Offset offset = first == null ? null : first.plus(pages);
        return new Vma(vma.prot(), vma.mte(), offset, vma.locked(), vma.dontCopy(), vma.wipeOnFork());
    }

    private static Vma withLock(Vma vma, boolean locked) {
        return new Vma(vma.prot(), vma.mte(), vma.offset(), locked, vma.dontCopy(), vma.wipeOnFork());
    }

    private static Vma withAdvice(Vma vma, ForkAdvice advice) { // each advice sets or clears one of two flags
        boolean dontCopy = advice == ForkAdvice.DONTFORK || (vma.dontCopy() && advice != ForkAdvice.DOFORK);
        boolean wipe = advice == ForkAdvice.WIPEONFORK || (vma.wipeOnFork() && advice != ForkAdvice.KEEPONFORK);
        return new Vma(vma.prot(), vma.mte(), vma.offset(), vma.locked(), dontCopy, wipe);
    }

    private static Request changeExistingVmas(MmId mm, Va first, int len, UnaryOperator<Vma> change) {
        return new Request(mm, first, len, (old, i) -> old == null ? null : change.apply(old));
    }
}
