package dev.pagetwin.checker.model.random.bulk;

import dev.pagetwin.checker.model.twin.CallChecker;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.arch.mte.store.SlabUsage;
import dev.pagetwin.impl.bulk.Bulk;
import dev.pagetwin.impl.bulk.FastLoop;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Result;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs {@link Bulk} and the specification in lockstep, and records what the calls reach. */
final class BulkTwin {
    private final Design design;
    private final Kernel kernel;
    private final CallChecker checker;
    private final BulkSpecification spec;
    private final BulkCoverage coverage;

    BulkTwin(Design design, Bounds bounds, BulkCoverage coverage) {
        this.design = design;
        this.coverage = coverage;
        kernel = design.boot(bounds);
        checker = new CallChecker(kernel, bounds);
        spec = new BulkSpecification(bounds);
    }

    /** Returns the first divergence, or null. */
    @Nullable
    Divergence run(List<BulkCall> calls) {
        for (int i = 0; i < calls.size(); i++) {
            Divergence divergence = run(calls.get(i), i + 1, /* last= */ i + 1 == calls.size());
            if (divergence != null) {
                return divergence;
            }
        }
        // While both states are equal, invariants test only the specification. They are too slow for every call.
        return checker.checkInvariants(spec.machine(), calls.size());
    }

    private @Nullable Divergence run(BulkCall call, int number, boolean last) {
        spec.visitedPtes.clear();
        spec.visitedSlots.clear();
        Map<FastLoop, Long> batched = new EnumMap<>(FastLoop.class);
        for (FastLoop loop : FastLoop.values()) {
            batched.put(loop, kernel.bulk().batchedPtes(loop));
        }
        SlabUsage slabBefore = slabUsage();

        Result expected = call.onSpec().apply(spec);
        Divergence divergence = checker.checkResult(call.onKernel(), expected, number);
        // Comparing states takes most of the time, so a call that walks no PTEs leaves that to a later call.
        if (divergence == null && (last || !spec.visitedPtes.isEmpty())) {
            divergence = checker.checkState(spec.machine(), number);
        }
        if (divergence != null) {
            return divergence;
        }

        batched.replaceAll((loop, before) -> kernel.bulk().batchedPtes(loop) - before);
        SlabUsage slabAfter = slabUsage();
        coverage.countCall(call, batched, spec);
        coverage.countSlab(design, slabBefore, slabAfter);
        return checkSlabLeak(slabAfter.used(), number);
    }

    /** An object that has left the store's index but was never freed is invisible in the abstract state. */
    private @Nullable Divergence checkSlabLeak(int objects, int number) {
        if (objects == 0 || objects <= spec.allocatedSlots()) {
            return null;
        }
        Difference leak =
                new Difference("number of slab objects", "at most " + spec.allocatedSlots(), String.valueOf(objects));
        return new Divergence(FailureClass.REPRESENTATION, number, List.of(leak), List.of());
    }

    private SlabUsage slabUsage() {
        return ((MteSwapTags) kernel.designState()).slabUsage();
    }
}
