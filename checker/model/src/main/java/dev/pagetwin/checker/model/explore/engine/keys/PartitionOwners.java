package dev.pagetwin.checker.model.explore.engine.keys;

/**
 * Spreads the partitions of a search evenly over its slices. A partition is the states whose keys have the same top
 * hash bits, and a slice is the range of partitions that one worker owns. For example, with 64 partitions and 3 slices,
 * the slices start at partitions 0, 21 and 42.
 */
public final class PartitionOwners {
    private PartitionOwners() {}

    /** The first partition of a slice. */
    public static int firstPartitionOf(int slice, int slices, int partitions) {
        return (int) ((long) slice * partitions / slices);
    }

    /** The slice that owns a partition: the last slice whose first partition is not above it. */
    public static int ownerOfPartition(int partition, int slices, int partitions) {
        return (int) (((long) partition * slices + slices - 1) / partitions);
    }
}
