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
 * A THP keeps its PMD mapping. The PTEs that replace one map the same pages, so no invariant of states sees the loss.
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
                            checks.expect(isRequested(step, id, va) || isDivided(now, va, leaf.pages()), id, va);
                        }
                    });
                }
            })));

    private PmdInvariants() {}

    private static boolean isRequested(TakenStep step, MmId id, Va va) {
        if (step.op() instanceof Pmd.Split split) {
            return split.mm().equals(id) && split.va().equals(va);
        }
        Pfn page = step.pageBefore(id, va);
        return step.op() instanceof Fork.CopyPte
                && page != null
                && step.before().pinsOfFolio(page) > 0;
    }

    private static boolean isDivided(Mm mm, Va first, int pages) {
        for (int i = 1; i < pages; i++) {
            Va va = first.plus(i);
            if (!Objects.equals(mm.vmas().get(va), mm.vmas().get(first))
                    || fate(mm.call(), va) != fate(mm.call(), first)) {
                return true;
            }
        }
        return mm.call() instanceof Call.Moving move
                && fate(move, first) == Fate.MOVED
                && (first.index() + MoveRanges.distance(move)) % pages != 0;
    }

    /**
     * What a call in progress has yet to do with a PTE. mremap unmaps its destination and its tail one after the other.
     */
    private enum Fate {
        KEPT,
        PROTECTED,
        ZAPPED,
        MOVED,
        REPLACED
    }

    private static Fate fate(@Nullable Call call, Va va) {
        if (call instanceof Call.Protecting protecting && va.isBetween(protecting.next(), protecting.last())) {
            return Fate.PROTECTED;
        }
        if (call instanceof Call.Zapping zapping && va.isBetween(zapping.first(), zapping.last())) {
            return Fate.ZAPPED;
        }
        if (call instanceof Call.Moving move && va.isIn(move.from(), move.len())) {
            return MoveRanges.isUnmapped(move, va) ? Fate.ZAPPED : Fate.MOVED;
        }
        return call instanceof Call.Moving move && MoveRanges.isUnmapped(move, va) ? Fate.REPLACED : Fate.KEPT;
    }
}
