package dev.pagetwin.checker.model.explore.engine;

/** Packs a state's partition (high bits) and its index there within one level (low bits) into a long. */
final class StatePosition {
    private static final int INDEX_BITS = 40;

    private StatePosition() {}

    static long pack(int partition, long index) {
        return (long) partition << INDEX_BITS | index;
    }

    static int partitionOf(long position) {
        return (int) (position >>> INDEX_BITS);
    }

    static long indexOf(long position) {
        return position & ((1L << INDEX_BITS) - 1);
    }
}
