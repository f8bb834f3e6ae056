package dev.pagetwin.spec.op.vma;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.op.shared.PmdMappings;
import dev.pagetwin.spec.state.Call.Moving;
import dev.pagetwin.spec.state.Content;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Takes a moving {@link Mremap} from one stage to the next. It first clears the destination, and the tail of the old
 * range if the new size is smaller. It then creates the new VMA, moves the PTEs, and removes the old VMA. Clearing or
 * moving one PTE is a step of its own.
 */
final class MremapMove {
    private MremapMove() {}

    /**
     * Removes the VMAs of the destination and the tail. An address without a PTE loses its ghost now, and any other
     * when its PTE is cleared.
     */
    static Machine begin(Machine m, MmId mm, Moving call) {
        Machine afterSplit = splitPmds(m, mm, call);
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
    private static Machine splitPmds(Machine m, MmId mm, Moving call) {
        Va from = call.from();
        Va lastOfNewRange = Guards.last(call.to(), call.size());
        Va lastOfOldRange = Guards.last(from, call.len());
        Machine out = PmdMappings.splitAcross(m, mm, call.to(), lastOfNewRange);
        out = PmdMappings.splitAcross(out, mm, from, lastOfOldRange);
        out = PmdMappings.splitAcross(out, mm, from, call.lastMoved());
        int distance = call.to().index() - from.index();
        boolean isMultipleOfPmdSize = Bounds.aligned(distance, m.bounds().order(), Integer.MAX_VALUE);
        if (!isMultipleOfPmdSize) {
            for (Va page = from; page.index() <= call.lastMoved().index(); page = page.plus(1)) {
                out = PmdMappings.split(out, mm, page); // no effect unless a PMD maps the page
            }
        }
        return out;
    }

    static @Nullable Va nextPteToClear(Machine m, MmId mm, Moving call) {
        for (Va page : m.mm(mm).ptes().keys()) {
            if (call.clears(page)) {
                return page;
            }
        }
        return null;
    }

    /** Once no PTE is left to clear, creates the new VMA ({@code copy_vma}) and starts moving PTEs. */
    static Machine beginMovingIfCleared(Machine m, MmId mm, Moving call) {
        if (nextPteToClear(m, mm, call) != null) {
            return m.withCall(mm, call); // a later Clear step zaps that PTE
        }
        Vma oldVma = m.mm(mm).vmas().at(call.from());
        Machine out = mapLike(m, mm, call.to(), call.size(), oldVma, /* pagesIntoVma= */ 0);
        return goToNextPteOrFinish(out, mm, call, call.from());
    }

    /**
     * Gives {@code count} pages, from {@code first} on, the attributes of {@code vma}.
     *
     * @param pagesIntoVma for shmem, how far the file offset of {@code first} lies beyond that of {@code vma}
     */
    static Machine mapLike(Machine m, MmId mm, Va first, int count, Vma vma, int pagesIntoVma) {
        Mm space = m.mm(mm);
        for (int i = 0; i < count; i++) {
            Va page = first.plus(i);
            space = space.withVmas(space.vmas().with(page, vma.plus(pagesIntoVma + i)));
            if (!vma.shared()) { // a new private page must read as zero
                space = space.withGhost(space.ghost().with(page, m.zeroContent()));
            }
        }
        return m.withMm(mm, space);
    }

    /** Records the next PTE to move, from {@code from} on. If none is left, removes the old VMA and ends the call. */
    static Machine goToNextPteOrFinish(Machine m, MmId mm, Moving call, Va from) {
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

    /** Moves one PTE and its ghost. If the page is pinned, the pin is still recorded at the old address. */
    static Mm movePte(Machine m, Mm space, Va from, Va to) {
        Pte pte = space.ptes().get(from);
        if (pte == null) {
            return space;
        }
        Content ghost = space.ghost().get(from);
        Mm moved = space.withoutPte(from).withPte(to, pte).withPinDisplaced(from);
        if (ghost == null) {
            return moved;
        }
        return moved.withGhost(moved.ghost().with(from, m.zeroContent()).with(to, ghost));
    }
}
