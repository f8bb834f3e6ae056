package dev.pagetwin.checker.model.explore.engine;

/** Hashes state keys. The upper bits select the partition, the lower 32 the slot in its table. */
final class Hash {
    /** Two odd multipliers with well-mixed bits. The first is 2^64 divided by the golden ratio. */
    private static final long A = 0x9E3779B97F4A7C15L;

    private static final long B = 0xD6E8FEB86659FD93L;

    private Hash() {}

    static long of(long key) {
        long h = key * A;
        h = (h ^ h >>> 32) * B;
        return h ^ h >>> 32;
    }

    static long of(long hi, long lo) {
        return of(hi + lo * B);
    }

    /** The hash of the key of {@code width} words at offset {@code at}. */
    static long at(long[] keys, int at, int width) {
        return width == 1 ? of(keys[at]) : of(keys[at], keys[at + 1]);
    }

    /** The partition of a hash. Shifts twice, because a shift by 64 is a no-op in Java. */
    static int partition(long hash, int partitionBits) {
        return (int) ((hash >>> 1) >>> (63 - partitionBits));
    }
}
