package dev.pagetwin.checker.model.random.bulk;

import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.spec.Bounds;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The calls of one test, from boot. Calls have no preconditions, so any of them can be removed. */
record BulkChain(Design design, Bounds bounds, List<BulkCall> calls) {
    /** Runs the chain on a new twin. Returns the first divergence, or null. */
    @Nullable
    Divergence run(BulkCoverage coverage) {
        return new BulkTwin(design, bounds, coverage).run(calls);
    }

    BulkChain withCalls(List<BulkCall> newCalls) {
        return new BulkChain(design, bounds, List.copyOf(newCalls));
    }
}
