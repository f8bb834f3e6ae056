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
 * Checks that a THP does not lose its PMD mapping (a <em>leaf</em> in the state) without need. The PTEs that replace a
 * PMD mapping map the same pages, so no invariant of states would see the loss.
 */
final class PmdInvariants {
    static final List<Invariant> ALL = List.of(Invariant.named("PmdIsSplitOnlyIfNeeded")
            .says(
                    "A PMD mapping is split only on request, to copy a pinned folio, or by a call that treats its pages differently or misaligns them.")
            .onKernels(KernelCheck.NEEDS_STEPS)
            .checkedOnSteps((step, checks) -> step.forChangedMms((id, old, now) -> {
                if (old.leaves() != now.leaves()) {
                    old.leaves().forEach((va, leaf) -> {
                        if (!now.leaves().has(va) && now.ptes().has(va)) {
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
     * Whether the pages now lie in different VMAs, are treated differently by the call in progress, or are about to
     * move to an address that is misaligned for a PMD.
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

    /**
     * What a call in progress has yet to do with a PTE. REPLACED is the destination of an mremap. It differs from
     * ZAPPED, because mremap unmaps its destination and its truncated tail separately.
     */
    private enum PendingChange {
        KEPT,
        PROTECTED,
        ZAPPED,
        MOVED,
        REPLACED
    }

    private static PendingChange pendingChange(@Nullable Call call, Va va) {
        if (call instanceof Call.Protecting protecting && va.isBetween(protecting.next(), protecting.last())) {
            return PendingChange.PROTECTED;
        }
        if (call instanceof Call.Zapping zapping && va.isBetween(zapping.first(), zapping.last())) {
            return PendingChange.ZAPPED;
        }
        if (call instanceof Call.Moving move && va.isIn(move.from(), move.len())) {
            return MoveRanges.isUnmapped(move, va) ? PendingChange.ZAPPED : PendingChange.MOVED;
        }
        return call instanceof Call.Moving move && MoveRanges.isUnmapped(move, va)
                ? PendingChange.REPLACED
                : PendingChange.KEPT;
    }
}
