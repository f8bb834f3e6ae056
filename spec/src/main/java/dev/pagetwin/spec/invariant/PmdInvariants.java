package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks that the PMD mapping of a THP is split into PTEs only if that is necessary. The PTEs map the same pages as the
 * PMD did, so the state after a needless split looks correct. This invariant therefore compares the states before and
 * after each step.
 */
final class PmdInvariants {
    static final List<Invariant> ALL = List.of(Invariant.named("PmdIsSplitOnlyIfNeeded")
            .says(
                    "A PMD mapping is split only on request, to copy a pinned folio, or by a call that treats its pages differently or misaligns them.")
            .onKernels(KernelCheck.NEEDS_STEPS)
            .checkedOnSteps((step, checks) -> step.forChangedMms((id, old, now) -> {
                if (old.leaves() != now.leaves()) {
                    old.leaves().forEach((va, leaf) -> {
                        boolean wasSplit = !now.leaves().has(va) && now.ptes().has(va);
                        if (wasSplit) {
                            checks.expect(isRequested(step, id, va) || needsSplit(now, va, leaf.pages()), id, va);
                        }
                    });
                }
            })));

    private PmdInvariants() {}

    /** Whether the step asks for this split, or is a fork that must copy the pinned folio page by page. */
    private static boolean isRequested(TakenStep step, MmId id, Va va) {
        if (step.op() instanceof Pmd.Split split) {
            return split.mm().equals(id) && split.va().equals(va);
        }
        Pfn page = step.pageBefore(id, va);
        return step.op() instanceof Fork.CopyPte
                && page != null
                && step.before().pinsOfFolio(page) > 0;
    }

    /**
     * Whether the pages cannot stay in one PMD mapping. There are three reasons: they now lie in different VMAs, the
     * call in progress will not treat them all alike, or mremap will move them to an address that is misaligned for a
     * PMD.
     */
    private static boolean needsSplit(Mm mm, Va first, int pages) {
        for (int i = 1; i < pages; i++) {
            Va va = first.plus(i);
            if (!Objects.equals(mm.vmas().get(va), mm.vmas().get(first))
                    || pendingChange(mm.call(), va) != pendingChange(mm.call(), first)) {
                return true;
            }
        }
        return mm.call() instanceof Call.Moving move
                && pendingChange(move, first) == PendingChange.MOVED
                && (first.index() + MoveRanges.distance(move)) % pages != 0;
    }

    /** What a call in progress has yet to do with a PTE. */
    private enum PendingChange {
        KEPT,
        /** mprotect will change it. */
        PROTECTED,
        /**
         * The call will unmap it. The call is munmap, exit, {@code MADV_DONTNEED}, or an mremap that cuts off a tail.
         */
        ZAPPED,
        /** mremap will move it. */
        MOVED,
        /**
         * mremap will unmap it, because it lies in the destination. This is not the same as {@link #ZAPPED},
         * because mremap unmaps the destination and the tail separately.
         */
        REPLACED
    }

    private static PendingChange pendingChange(@Nullable Call call, Va va) {
        return switch (call) {
            case Call.Protecting protecting
            when va.isBetween(protecting.next(), protecting.last()) -> PendingChange.PROTECTED;
            case Call.Zapping zapping when va.isBetween(zapping.first(), zapping.last()) -> PendingChange.ZAPPED;
            // The old range of an mremap. If the range shrinks, its tail is unmapped instead of moved.
            case Call.Moving move
            when va.isIn(move.from(), move.len()) ->
                MoveRanges.isUnmapped(move, va) ? PendingChange.ZAPPED : PendingChange.MOVED;
            // Outside its old range, mremap unmaps only its destination.
            case Call.Moving move when MoveRanges.isUnmapped(move, va) -> PendingChange.REPLACED;
            case null, default -> PendingChange.KEPT;
        };
    }
}
