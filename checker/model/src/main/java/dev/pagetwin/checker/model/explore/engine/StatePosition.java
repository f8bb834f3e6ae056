package dev.pagetwin.checker.model.explore.engine;

/**
 * Packs the <em>position</em> of a state into one long. A position identifies a state within one search level: the high
 * bits hold its hash partition, and the low bits its index among the level's states in that partition.
 */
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
