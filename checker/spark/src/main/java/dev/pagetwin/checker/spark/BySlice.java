package dev.pagetwin.checker.spark;

import dev.pagetwin.checker.model.explore.engine.ShuffleMessage;
import org.apache.spark.Partitioner;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Routes a shuffle message to its destination slice. */
final class BySlice extends Partitioner {
    private static final long serialVersionUID = 1L;

    private final int slices;

    BySlice(int slices) {
        this.slices = slices;
    }

    @Override
    public int numPartitions() {
        return slices;
    }

    @Override
    public int getPartition(Object address) {
        return ShuffleMessage.slice((Long) address);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof BySlice same && same.slices == slices;
    }

    @Override
    public int hashCode() {
        return slices;
    }
}
