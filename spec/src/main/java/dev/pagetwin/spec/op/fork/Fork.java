package dev.pagetwin.spec.op.fork;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Actor.PROGRAM;
import static dev.pagetwin.spec.op.Ends.WORK;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.ZapReason;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Op.Alloc;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.AccessFlags;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.op.shared.Mapping;
import dev.pagetwin.spec.op.shared.PmdMappings;
import dev.pagetwin.spec.op.vma.Zap;
import dev.pagetwin.spec.state.Call.Forking;
import dev.pagetwin.spec.state.Content;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.Leaf;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * fork copies the inheritable VMAs, and clears {@code VM_LOCKED} in the copies. {@code fork.copy-pte} then copies the
 * PTEs of private VMAs one by one. Locks: {@code mmap_lock} of both (write), until the last PTE.
 *
 * @param mm the parent
 * @param child an address space that does not exist yet
 */
@Operation(kernel = "dup_mmap", by = PROGRAM, text = "{mm} forks {child}")
public record Fork(MmId mm, MmId child) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        Rejection rejection = Guards.canBeginCall(m, mm);
        if (rejection != null) {
            return rejection;
        }
        return m.alive(child) ? MM_EXISTS : null;
    }

    @Override
    public Outcome step(Machine m) {
        Mm parent = m.mm(mm);
        List<Va> vas = m.bounds().vaIds();
        Mm childMm = Mm.empty(vas).withVmas(IdMap.of(vas, va -> inheritedVma(parent, va)));
        // The child expects zeroes at first. CopyPte copies the parent's ghost together with each PTE.
        for (Va va : parent.ghost().keys()) {
            if (childMm.vmas().has(va)) {
                childMm = childMm.withGhost(childMm.ghost().with(va, m.zeroContent()));
            }
        }
        return Outcome.ok(proceed(m.withMm(child, childMm), mm, child, /* from= */ 0));
    }

    private static @Nullable Vma inheritedVma(Mm parent, Va va) {
        Vma vma = parent.vmas().get(va);
        return vma == null ? null : vma.inChild();
    }

    /**
     * fork copies the next PTE and clears exclusivity. Present PTEs and migration entries are write-protected in both
     * processes; a swap entry raises the swap count; a PTE that reclaim cleared is skipped. A PMD mapping is copied
     * whole ({@code copy_huge_pmd}), or split first if pinned. If the swap count cannot be raised, fork fails with
     * ENOMEM and the child is torn down. Locks: both page table locks.
     *
     * @param dup whether {@code swap_duplicate} succeeds. {@code dup.injects()} is true if it is made to fail
     */
    @Operation(kernel = "copy_pte_range", ends = WORK, text = "fork copies a PTE of {mm}")
    public record CopyPte(MmId mm, Alloc dup) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            if (!m.alive(mm)) {
                return NO_SUCH_MM;
            }
            if (!(m.mm(mm).call() instanceof Forking call)) {
                return NO_SUCH_CALL;
            }
            // A failure can be injected only for a swap entry, since no other PTE needs an allocation.
            if (dup.injects() && m.mm(mm).swap(call.next()) == null) {
                return CANNOT_FAIL;
            }
            // fork cannot share a page that is exclusive and pinned. The operation ForkCopy gives the child a copy.
            Pte.Present entry = m.mm(mm).present(call.next());
            boolean isPmdMapped = m.mm(mm).pmdMapped(call.next());
            boolean childNeedsCopy = !isPmdMapped && entry != null && Mapping.isExclusiveAndPinned(m, entry.page());
            return childNeedsCopy ? PINNED : null;
        }

        @Override
        public Outcome step(Machine m) {
            Forking call = m.call(mm, Forking.class);
            if (dup.injects()) {
                return abort(m, mm);
            }
            Va va = call.next();
            Pte pte = m.mm(mm).ptes().get(va);
            if (pte == null) { // reclaim has cleared the PTE since the call reached it
                return Outcome.ok(proceed(m, mm, call.child(), va.index() + 1));
            }
            if (pte instanceof Pte.Present p && Mapping.isExclusiveAndPinned(m, p.page())) {
                // The page is pinned, and PMD-mapped, or the guard would have rejected the step. Only split the PMD
                // here: later ForkCopy steps copy its pages.
                return Outcome.ok(PmdMappings.split(m, mm, va));
            }
            return Outcome.ok(copyPteOrPmd(m, call.child(), va));
        }

        /** The model stores a PMD mapping as one PTE for each page, plus a {@link Leaf} that marks them as one PMD. */
        private Machine copyPteOrPmd(Machine m, MmId child, Va va) {
            Machine out = m;
            List<Va> addresses = m.mm(mm).pagesAt(va);
            for (Va address : addresses) {
                out = shareWithChild(out, child, address);
                out = copyExpectedContent(out, mm, child, address);
            }
            Leaf leaf = m.mm(mm).leaves().get(va);
            if (leaf != null) {
                out = out.withMm(child, out.mm(child).withLeaf(va, leaf));
            }
            return proceed(out, mm, child, va.index() + addresses.size());
        }

        private Machine shareWithChild(Machine m, MmId child, Va va) {
            Pte pte = m.mm(mm).ptes().at(va);
            Pte copy = sharedAfterFork(pte);
            Machine out = m.withPte(mm, va, copy).withPte(child, va, copy);
            if (pte instanceof Pte.Present present) {
                return AccessFlags.markYoung(out, child, va).withExclusive(present.page(), false);
            }
            return out;
        }
    }

    /** The PTE that both parent and child have after fork: read-only and without the exclusive bit. */
    private static Pte sharedAfterFork(Pte pte) {
        if (pte instanceof Pte.Present p) {
            return p.withProt(p.prot().min(Prot.RO));
        }
        if (pte instanceof Pte.Migration e) {
            return e.shared();
        }
        return pte instanceof Pte.Swap s ? s.shared() : pte;
    }

    static Machine copyExpectedContent(Machine m, MmId mm, MmId child, Va va) {
        Content stored = m.mm(mm).ghost().at(va);
        return m.withGhost(child, va, _ -> stored);
    }

    static Machine proceedPastPte(Machine m, MmId mm, Forking call) {
        return proceed(m, mm, call.child(), call.next().index() + 1);
    }

    private static Machine proceed(Machine m, MmId mm, MmId child, int from) {
        for (Va va : m.mm(mm).ptes().keys()) {
            if (va.index() >= from && m.mm(mm).vmas().at(va).copied()) {
                return m.withCall(mm, new Forking(child, va));
            }
        }
        return m.withCall(mm, null);
    }

    static Outcome abort(Machine m, MmId mm) {
        MmId child = m.call(mm, Forking.class).child();
        Machine ended = m.withCall(mm, null);
        Machine childExiting = Zap.begin(ended, child, Va.of(0), Guards.last(m.bounds()), ZapReason.EXIT);
        return Outcome.failed(Errno.ENOMEM, childExiting);
    }
}
