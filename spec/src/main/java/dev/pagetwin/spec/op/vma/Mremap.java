package dev.pagetwin.spec.op.vma;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Actor.PROGRAM;
import static dev.pagetwin.spec.op.Ends.CALL;
import static dev.pagetwin.spec.op.Ends.WORK;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.ZapReason;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.op.shared.PmdMappings;
import dev.pagetwin.spec.state.Call.Moving;
import dev.pagetwin.spec.state.Content;
import dev.pagetwin.spec.state.Leaf;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Resizes part of a VMA in place, or moves it. A move first unmaps the destination, and the tail of the old range if
 * the new size is smaller ({@code mremap.clear}). It then moves the PTEs one by one ({@code mremap.move-pte}), and
 * removes the old VMA. A failure restores neither destination nor tail. If the range spans several VMAs, Linux fails
 * after unmapping the destination, but the model rejects the call at once. Locks: {@code mmap_lock} (write) throughout.
 *
 * @param len the old length in pages, at least 1
 * @param size the new length in pages, at least 1
 * @param to the new address ({@code MREMAP_FIXED}), or null to resize in place
 */
@Operation(kernel = "sys_mremap", by = PROGRAM, text = "{mm}: mremap on {va}")
public record Mremap(
        MmId mm, Va va, int len, int size, @Nullable Va to) implements Op {
    // A guard returns null to allow its step in the immutable state m. Between steps, a Moving ("call") holds the move.
    @Override
    public @Nullable Rejection guard(Machine m) {
        Rejection rejection = Guards.canBeginRangeCall(m, mm, va, len);
        if (rejection != null) {
            return rejection;
        }
        if (!m.bounds().inRange(to == null ? va : to, size)) {
            return OUT_OF_RANGE;
        }
        if (to != null && overlaps(to)) {
            return OVERLAPS;
        }
        if (to == null && size <= len) {
            return null; // Shrinking in place is a munmap, which may span several VMAs.
        }
        Vma vma = m.mm(mm).vmas().at(va);
        if (vma.offset() != null && !m.bounds().inFile(vma.offset(), size)) { // shmem cannot grow past its file
            return OUT_OF_RANGE;
        }
        for (int i = 1; i < Math.min(len, size); i++) {
            if (!m.mm(mm).vmas().at(va.plus(i)).equals(vma.plus(i))) { // plus(i): the same VMA, i pages further on
                return SPANS_VMAS;
            }
        }
        return to == null ? canGrowInPlace(m) : null;
    }

    private @Nullable Rejection canGrowInPlace(Machine m) {
        for (int i = len; i < size; i++) {
            if (m.mm(mm).vmas().has(va.plus(i))) {
                return ALREADY_MAPPED;
            }
        }
        return null;
    }

    private boolean overlaps(Va place) { // whether the new range, at place, overlaps the old range
        return place.index() < va.index() + len && va.index() < place.index() + size;
    }

    @Override
    public Outcome step(Machine m) {
        if (to != null) {
            return Outcome.ok(beginMove(m, new Moving(va, len, to, size)));
        }
        if (size < len) { // shrink in place: unmap the tail
            return Outcome.ok(Zap.begin(m, mm, va.plus(size), Guards.last(va, len), ZapReason.MUNMAP));
        }
        Vma vma = m.mm(mm).vmas().at(va);
        return Outcome.ok(withVmas(m, mm, va.plus(len), size - len, vma, /* skip= */ len)); // grow in place
    }

    /**
     * Removes the VMAs of the destination and the tail. A private address also has a <em>ghost</em>, the content that
     * the process must read there. If the address has no PTE, the ghost is removed now, and otherwise by {@link Clear}.
     */
    private Machine beginMove(Machine m, Moving call) {
        Machine afterSplit = splitPmds(m, call);
        Mm space = afterSplit.mm(mm);
        for (Va page : m.bounds().vaIds()) {
            if (call.clears(page)) {
                space = space.withVmas(space.vmas().without(page));
                if (!space.ptes().has(page)) {
                    space = space.withGhost(space.ghost().without(page));
                }
            }
        }
        return beginMovingIfCleared(afterSplit.withMm(mm, space), mm, call);
    }

    /** Splits PMD mappings that cross a range boundary or would be misaligned at the destination. */
    private Machine splitPmds(Machine m, Moving call) {
        Machine out = PmdMappings.splitAcross(m, mm, call.to(), Guards.last(call.to(), size));
        out = PmdMappings.splitAcross(out, mm, va, Guards.last(va, len));
        out = PmdMappings.splitAcross(out, mm, va, call.lastMoved());
        int distance = call.to().index() - va.index();
        if (!Bounds.aligned(distance, m.bounds().order(), Integer.MAX_VALUE)) { // not a multiple of the PMD size
            for (Va page = va; page.index() <= call.lastMoved().index(); page = page.plus(1)) {
                out = PmdMappings.split(out, mm, page); // no effect unless a PMD maps the page
            }
        }
        return out;
    }

    /** Once the destination is clear, creates the new VMA ({@code copy_vma}) and starts moving PTEs. */
    private static Machine beginMovingIfCleared(Machine m, MmId mm, Moving call) {
        if (nextPteToClear(m, mm, call) != null) {
            return m.withCall(mm, call); // a later Clear step zaps that PTE
        }
        Machine out = withVmas(m, mm, call.to(), call.size(), m.mm(mm).vmas().at(call.from()), /* skip= */ 0);
        return advance(out, mm, call, call.from());
    }

    /** Maps {@code count} new pages like {@code vma}, but with a file offset that is {@code skip} pages higher. */
    private static Machine withVmas(Machine m, MmId mm, Va first, int count, Vma vma, int skip) {
        Mm space = m.mm(mm);
        for (int i = 0; i < count; i++) {
            Va page = first.plus(i);
            space = space.withVmas(space.vmas().with(page, vma.plus(skip + i)));
            if (!vma.shared()) { // a new private page must read as zero
                space = space.withGhost(space.ghost().with(page, m.zeroContent()));
            }
        }
        return m.withMm(mm, space);
    }

    private static @Nullable Va nextPteToClear(Machine m, MmId mm, Moving call) {
        for (Va page : m.mm(mm).ptes().keys()) {
            if (call.clears(page)) {
                return page;
            }
        }
        return null;
    }

    /** Advances to the next PTE to move, or removes the old VMA and ends the call. */
    private static Machine advance(Machine m, MmId mm, Moving call, Va from) {
        Mm space = m.mm(mm);
        Va next = space.firstPopulated(from, call.lastMoved());
        if (next != null) {
            return m.withCall(mm, call.at(next)); // a later MovePte step moves that PTE
        }
        for (int i = 0; i < call.len(); i++) {
            Va page = call.from().plus(i);
            space = space.withVmas(space.vmas().without(page))
                    .withGhost(space.ghost().without(page));
        }
        return m.withMm(mm, space.withCall(null));
    }

    private static @Nullable Moving moveInProgress(Machine m, MmId mm) {
        return m.mm(mm).call() instanceof Moving call ? call : null;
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
            return call == null || call.next() != null ? NO_SUCH_CALL : null; // next() is set once the clearing is done
        }

        @Override
        public Outcome step(Machine m) {
            Moving call = m.call(mm, Moving.class);
            Va page = nextPteToClear(m, mm, call);
            Machine out = page == null ? m : Zap.zapPteOrPmd(m, mm, page, ZapReason.MUNMAP);
            return Outcome.ok(beginMovingIfCleared(out, mm, call));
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
            if (call == null || call.next() == null) { // no move is in progress, or it is still clearing
                return NO_SUCH_CALL;
            }
            return table.injects() && call.back() ? CANNOT_FAIL : null; // no failure is injected into a rollback
        }

        @Override
        public Outcome step(Machine m) {
            Moving call = m.call(mm, Moving.class);
            if (table.injects()) { // the page table allocation is made to fail
                Moving rollback = call.reversed(); // a move with source and destination exchanged
                return Outcome.failed(Errno.ENOMEM, advance(m, mm, rollback, rollback.from()));
            }
            Va from = Guards.guaranteed(call.next()); // not null, as the guard has checked
            Mm space = m.mm(mm);
            Leaf leaf = space.leaves().get(from); // the PMD mapping that starts here, or null
            Mm moved = leaf == null ? space : space.withoutLeaf(from).withLeaf(call.target(from), leaf);
            List<Va> pages = space.pagesAt(from); // one page, or all pages of the PMD mapping
            for (Va page : pages) {
                moved = movePte(m, moved, page, call.target(page));
            }
            return Outcome.ok(advance(m.withMm(mm, moved), mm, call, from.plus(pages.size())));
        }

        /** Moves one PTE and its ghost. If the page is pinned, the pin is still recorded at the old address. */
        private static Mm movePte(Machine m, Mm space, Va from, Va to) {
            Pte pte = space.ptes().get(from);
            if (pte == null) {
                return space;
            }
            Content stored = space.ghost().get(from); // null for a shmem page
            Mm moved = space.withoutPte(from).withPte(to, pte).withPinDisplaced(from);
            return stored == null
                    ? moved
                    : moved.withGhost(moved.ghost().with(from, m.zeroContent()).with(to, stored));
        }
    }
}
