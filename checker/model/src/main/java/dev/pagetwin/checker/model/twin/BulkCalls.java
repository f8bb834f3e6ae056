package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.RepError;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.spec.op.compound.Bulk;
import java.util.List;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs the {@link Bulk} steps on the implementation's kernel. */
final class BulkCalls {
    private final Kernel kernel;

    private @Nullable Snapshot previous;

    BulkCalls(Kernel kernel) {
        this.kernel = kernel;
    }

    long run(Bulk step) {
        HangDetector.resetBudget(kernel.geometry());
        var bulk = kernel.bulk();
        return switch (step) {
            case Bulk.Fork call -> bulk.fork(call.mm().index(), call.child().index());
            case Bulk.Exit call -> bulk.exit(call.mm().index());
            case Bulk.Munmap call -> bulk.munmap(call.mm().index(), call.va().index(), call.len());
            case Bulk.Mprotect call ->
                bulk.mprotect(call.mm().index(), call.va().index(), call.len(), call.prot(), call.mte());
            case Bulk.Mremap call -> {
                int newAddressOrNone = Binding.index(call.to());
                yield bulk.mremap(call.mm().index(), call.va().index(), call.len(), call.size(), newAddressOrNone);
            }
            case Bulk.Populate call ->
                bulk.populate(
                        call.mm().index(),
                        call.va().index(),
                        call.len(),
                        call.page().index(),
                        call.data());
            case Bulk.SetTags call -> {
                List<byte[]> tags = IntStream.range(0, call.len())
                        .mapToObj(page -> call.tagsOf(page, kernel.geometry().granules()))
                        .toList();
                yield bulk.setTags(
                        call.mm().index(), call.va().index(), call.len(), (page, granule) -> tags.get(page)[granule]);
            }
            case Bulk.SwapOut call ->
                bulk.swapOut(
                        call.mm().index(),
                        call.va().index(),
                        call.len(),
                        call.slot().index());
            case Bulk.SwapIn call ->
                bulk.swapIn(
                        call.mm().index(),
                        call.va().index(),
                        call.len(),
                        call.page().index());
            case Bulk.Swapoff call ->
                bulk.swapoff(call.device().index(), call.page().index());
            case Bulk.Snapshot _ -> {
                OwnProperties design = kernel.designState() instanceof OwnProperties own ? own : OwnProperties.NONE;
                design.revisitStates(this::testSnapshots);
                yield ResultCode.OK;
            }
        };
    }

    /** Uses snapshots in each way that the exhaustive search does. The kernel ends as it began. */
    private void testSnapshots() {
        Snapshot saved;
        try {
            saved = kernel.snapshot();
        } catch (UnsupportedOperationException e) {
            throw new Unsupported("bulk.snapshot: " + e.getMessage());
        }
        // A search packs many snapshots into one array, so test an offset other than 0.
        int offset = 1;
        long[] packed = new long[offset + saved.packedWords()];
        saved.pack(packed, offset);
        Snapshot earlier = previous;
        if (earlier != null) {
            kernel.restore(earlier);
            kernel.checkCounts(); // throws if the kernel's cached counters are wrong
            requireRestored(kernel.isAt(earlier));
            // The kernel is now in the earlier state, so isAt(saved) must be false, unless the two states are equal.
            boolean areStatesEqual = saved.equals(earlier);
            requireRestored(kernel.isAt(saved) == areStatesEqual);
        }
        kernel.restore(Snapshot.unpacked(packed, offset, saved.packedWords()));
        requireRestored(kernel.snapshot().equals(saved));
        previous = saved;
    }

    private static void requireRestored(boolean isRestored) {
        if (!isRestored) {
            throw new RepError("the state differs from the snapshot that was just restored");
        }
    }
}
