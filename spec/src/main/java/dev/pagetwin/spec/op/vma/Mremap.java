package dev.pagetwin.spec.op.vma;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Actor.PROGRAM;
import static dev.pagetwin.spec.op.Ends.CALL;
import static dev.pagetwin.spec.op.Ends.WORK;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.ZapReason;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.state.Call.Moving;
import dev.pagetwin.spec.state.Leaf;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Resizes part of a VMA in place, or moves it. A move first unmaps the destination, and the tail of the old range if
 * the new size is smaller ({@code mremap.clear}). It then moves the PTEs one by one ({@code mremap.move-pte}), and
 * removes the old VMA. A failure restores neither destination nor tail. If the pages to move span several VMAs, Linux
 * fails after unmapping the destination, but the model rejects the call at once. Locks: {@code mmap_lock} (write)
 * throughout.
 *
 * @param len the old length in pages, at least 1
 * @param size the new length in pages, at least 1
 * @param to the new address ({@code MREMAP_FIXED}), or null to resize in place
 */
@Operation(kernel = "sys_mremap", by = PROGRAM, text = "{mm}: mremap on {va}")
public record Mremap(
        MmId mm, Va va, int len, int size, @Nullable Va to) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        Rejection rejection = Guards.canBeginRangeCall(m, mm, va, len);
        if (rejection != null) {
            return rejection;
        }
        boolean inPlace = to == null;
        Va newStart = to == null ? va : to;
        if (!m.bounds().inRange(newStart, size)) {
            return OUT_OF_RANGE;
        }
        if (!inPlace && overlapsOldRange(newStart)) {
            return OVERLAPS;
        }
        if (inPlace && size <= len) {
            return null; // Shrinking in place is a munmap, which may span several VMAs.
        }
        Vma vma = m.mm(mm).vmas().at(va);
        if (vma.offset() != null && !m.bounds().inFile(vma.offset(), size)) { // shmem cannot grow past its file
            return OUT_OF_RANGE;
        }
        if (!keptPagesAreAllIn(m, vma)) {
            return SPANS_VMAS;
        }
        return inPlace ? canGrowInPlace(m) : null;
    }

    private boolean overlapsOldRange(Va newStart) {
        return newStart.index() < va.index() + len && va.index() < newStart.index() + size;
    }

    /** The model has a {@link Vma} for each page. {@code vma.plus(i)} is that of the same VMA, i pages further on. */
    private boolean keptPagesAreAllIn(Machine m, Vma vma) {
        int keptPages = Math.min(len, size);
        for (int i = 1; i < keptPages; i++) {
            if (!m.mm(mm).vmas().at(va.plus(i)).equals(vma.plus(i))) {
                return false;
            }
        }
        return true;
    }

    private @Nullable Rejection canGrowInPlace(Machine m) {
        for (int i = len; i < size; i++) {
            if (m.mm(mm).vmas().has(va.plus(i))) {
                return ALREADY_MAPPED;
            }
        }
        return null;
    }

    @Override
    public Outcome step(Machine m) {
        if (to != null) {
            return Outcome.ok(MremapMove.begin(m, mm, new Moving(va, len, to, size)));
        }
        if (size < len) { // shrink in place: unmap the tail
            return Outcome.ok(Zap.begin(m, mm, va.plus(size), Guards.last(va, len), ZapReason.MUNMAP));
        }
        Vma vma = m.mm(mm).vmas().at(va); // grow in place: add pages after the old range
        return Outcome.ok(MremapMove.mapLike(m, mm, va.plus(len), size - len, vma, /* pagesIntoVma= */ len));
    }

    private static @Nullable Moving moveInProgress(Machine m, MmId mm) {
        return m.mm(mm).call() instanceof Moving call ? call : null;
    }

    private static boolean isStillClearing(Moving call) {
        return call.next() == null;
    }

    /** Zaps one PTE of the mremap destination or truncated tail. Locks: the page table lock. */
    @Operation(kernel = "zap_pte_range", ends = WORK, text = "mremap zaps a PTE of {mm}")
    public record Clear(MmId mm) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            if (!m.alive(mm)) {
                return NO_SUCH_MM;
            }
            Moving call = moveInProgress(m, mm);
            return call != null && isStillClearing(call) ? null : NO_SUCH_CALL;
        }

        @Override
        public Outcome step(Machine m) {
            Moving call = m.call(mm, Moving.class);
            Va page = MremapMove.nextPteToClear(m, mm, call);
            Machine out = page == null ? m : Zap.zapPteOrPmd(m, mm, page, ZapReason.MUNMAP);
            return Outcome.ok(MremapMove.beginMovingIfCleared(out, mm, call));
        }
    }

    /**
     * Moves the next PTE unchanged, unless reclaim has cleared it. A PMD mapping moves whole ({@code move_huge_pmd}).
     * If page table allocation fails, mremap rolls back and fails with ENOMEM. Locks: both page table locks.
     *
     * @param table whether the destination page table can be allocated
     */
    @Operation(kernel = "move_ptes", ends = CALL, text = "mremap moves a PTE of {mm}")
    public record MovePte(MmId mm, Alloc table) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            if (!m.alive(mm)) {
                return NO_SUCH_MM;
            }
            Moving call = moveInProgress(m, mm);
            if (call == null || isStillClearing(call)) {
                return NO_SUCH_CALL;
            }
            boolean isRollback = call.back();
            return table.injects() && isRollback ? CANNOT_FAIL : null; // no failure is injected into a rollback
        }

        @Override
        public Outcome step(Machine m) {
            Moving call = m.call(mm, Moving.class);
            if (table.injects()) {
                Moving rollback = call.reversed(); // a move with source and destination exchanged
                return Outcome.failed(Errno.ENOMEM, MremapMove.goToNextPteOrFinish(m, mm, rollback, rollback.from()));
            }
            Va from = Guards.guaranteed(call.next());
            Mm space = m.mm(mm);
            Leaf pmd = space.leaves().get(from);
            Mm moved = pmd == null ? space : space.withoutLeaf(from).withLeaf(call.target(from), pmd);
            List<Va> pages = space.pagesAt(from);
            for (Va page : pages) {
                moved = MremapMove.movePte(m, moved, page, call.target(page));
            }
            return Outcome.ok(MremapMove.goToNextPteOrFinish(m.withMm(mm, moved), mm, call, from.plus(pages.size())));
        }
    }
}
