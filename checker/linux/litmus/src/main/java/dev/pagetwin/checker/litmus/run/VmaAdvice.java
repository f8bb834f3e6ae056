package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.large.Collapse;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.large.LargeSwapIn;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.state.Call.SwappingIn;
import dev.pagetwin.spec.state.Va;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Remembers {@code MADV_HUGEPAGE}, {@code MADV_NOHUGEPAGE} and {@code MADV_MERGEABLE}. Linux keeps them in VMA flags,
 * and so splits VMAs. The model lacks the flags, and may allocate a large folio where Linux would not.
 */
final class VmaAdvice {
    private boolean usedHugePage;
    private boolean usedNoHugePage;

    /** The pages at which a range of {@code MADV_HUGEPAGE} or {@code MADV_MERGEABLE} begins or ends. */
    private final Set<Integer> boundaries = new HashSet<>();

    /** Whether an mremap may have moved one of those ranges. */
    private boolean boundariesAreOutOfDate;

    void update(Call call) {
        switch (call.type()) {
            case HUGEPAGE -> {
                usedHugePage = true;
                addBoundariesOf(call);
            }
            case NOHUGEPAGE -> usedNoHugePage = true;
            case KSM -> addBoundariesOf(call); // MADV_MERGEABLE
            case MREMAP -> boundariesAreOutOfDate |= !boundaries.isEmpty();
            default -> {}
        }
    }

    private void addBoundariesOf(Call call) {
        boundaries.add(call.va());
        boundaries.add(call.range().end());
    }

    boolean hasAskedForHugePages() {
        return usedHugePage;
    }

    /**
     * Throws, and so skips the case, if the advice may keep Linux from allocating the large folio of this operation.
     */
    void requireNoObstacleToLargeFolio(Op op, Machine m) throws UnsupportedByModel {
        if (usedNoHugePage) {
            throw new UnsupportedByModel("faults and collapses after madvise.nohugepage");
        }
        if (boundariesAreOutOfDate || newFolioSpansBoundary(op, m)) {
            throw new UnsupportedByModel("large folios across the end of a range of madvise.hugepage or ksm");
        }
    }

    private boolean newFolioSpansBoundary(Op op, Machine m) {
        int largestOrder = m.bounds().order();
        return switch (op) {
            case Large.Fault fault -> folioSpansBoundary(fault.va(), fault.order());
            case LargeSwapIn.Read read -> {
                SwappingIn faultInProgress = m.call(read.mm(), SwappingIn.class);
                yield folioSpansBoundary(faultInProgress.va(), read.order());
            }
            case Pmd.Fault fault -> folioSpansBoundary(fault.va(), largestOrder);
            default -> folioSpansBoundary(((Collapse) op).va(), largestOrder);
        };
    }

    private boolean folioSpansBoundary(Va va, int order) {
        int pages = 1 << order;
        int first = va.index() / pages * pages; // rounded down to the folio's start
        return IntStream.range(first + 1, first + pages).anyMatch(boundaries::contains);
    }
}
