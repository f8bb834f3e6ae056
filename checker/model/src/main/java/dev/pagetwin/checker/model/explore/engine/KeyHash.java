package dev.pagetwin.checker.model.explore.engine;

/** Hashes state keys. The upper bits select the partition, the lower 32 the slot in its table. */
final class KeyHash {
    // Two odd multipliers with well-mixed bits. The first is 2^64 divided by the golden ratio.
    private static final long FIRST_MULTIPLIER = 0x9E3779B97F4A7C15L;
    private static final long SECOND_MULTIPLIER = 0xD6E8FEB86659FD93L;

    private KeyHash() {}

    static long of(long key) {
        long h = key * FIRST_MULTIPLIER;
        h = (h ^ h >>> 32) * SECOND_MULTIPLIER;
        return h ^ h >>> 32;
    }

    static long of(long hi, long lo) {
        return of(hi + lo * SECOND_MULTIPLIER);
    }

    static long ofKeyAt(long[] keys, int offset, int keyWords) {
        return keyWords == 1 ? of(keys[offset]) : of(keys[offset], keys[offset + 1]);
    }

    /** Shifts twice, because a shift by 64 is a no-op in Java. */
    static int partitionOf(long hash, int partitionBits) {
        return (int) ((hash >>> 1) >>> (63 - partitionBits));
    }
}
