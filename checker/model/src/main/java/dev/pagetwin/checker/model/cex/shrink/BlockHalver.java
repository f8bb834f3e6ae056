package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Moves a run to a machine whose contpte blocks and large folios have half the size, and scales its arguments. */
record BlockHalver(int oldBlockSize) {
    static SizedRun halve(SizedRun run) {
        Bounds bounds = run.bounds();
        int oldBlockSize = bounds.cont();
        Bounds smaller = bounds.withCont(oldBlockSize / 2).withOrder(lowerOrder(bounds.order()));
        List<Op> scaled = run.ops().stream()
                .map(new BlockHalver(oldBlockSize)::halvedStep)
                .toList();
        return StepFitter.fit(new SizedRun(bounds, scaled), smaller);
    }

    /** A large folio keeps at least two pages. */
    private static int lowerOrder(int order) {
        return Math.max(1, order - 1);
    }

    private Op halvedStep(Op op) {
        return StepEdits.mapArguments(op, (arg, old) -> halvedArgument(op, arg, old));
    }

    private @Nullable Object halvedArgument(Op op, OpKind.Arg arg, @Nullable Object value) {
        if (value instanceof Id id && (id instanceof Va || id instanceof Pfn || id instanceof SlotId)) {
            return RenumberingPasses.withIndex(id, halvedIndex(id.index()));
        }
        if (value instanceof Integer order && arg.name().equals("order")) {
            return lowerOrder(order);
        }
        if (value instanceof Integer length && StepFitter.isLength(arg)) {
            // A length is halved by moving both ends of its range.
            int start = firstAddress(op);
            return Math.max(1, halvedIndex(start + length) - halvedIndex(start));
        }
        return value;
    }

    /** Returns 0 if the step names no virtual page. */
    private static int firstAddress(Op op) {
        return StepEdits.idsUsedBy(List.of(op)).stream()
                .filter(Va.class::isInstance)
                .mapToInt(Id::index)
                .findFirst()
                .orElse(0);
    }

    /**
     * An index near either end of its block keeps its distance to that end, and the others move to the middle. For a
     * block of 8, the offsets 0 to 7 become 0, 1, 2, 2, 2, 2, 2, 3.
     */
    private int halvedIndex(int index) {
        int newBlockSize = oldBlockSize / 2;
        int newMiddle = oldBlockSize / 4;
        int blockNumber = index / oldBlockSize;
        int offset = index % oldBlockSize;
        boolean isInLowerHalf = offset < newBlockSize;
        int newOffset = isInLowerHalf ? Math.min(offset, newMiddle) : Math.max(offset - newBlockSize, newMiddle);
        return blockNumber * newBlockSize + newOffset;
    }
}
