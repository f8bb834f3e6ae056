package dev.pagetwin.checker.model.explore.engine.keys;

/** Spreads partitions evenly over slices: 3 slices of 64 partitions start at 0, 21 and 42. */
public final class PartitionOwners {
    private PartitionOwners() {}

    public static int firstPartitionOf(int slice, int slices, int partitions) {
        return (int) ((long) slice * partitions / slices);
    }

    public static int ownerOfPartition(int partition, int slices, int partitions) {
        return (int) (((long) partition * slices + slices - 1) / partitions);
    }
}
