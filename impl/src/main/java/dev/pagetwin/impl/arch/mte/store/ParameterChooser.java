package dev.pagetwin.impl.arch.mte.store;

/**
 * Finds the {@link ExpGolomb} parameter {@code k}, from 0 to 7, with which some run lengths take the fewest bits. To do
 * so, it keeps a total size for each {@code k}.
 *
 * <p>For speed, four sizes share a long, with 16 bits each, so that one addition updates four totals. For example, the
 * length 1 takes 1, 2, 3 and 4 bits with k = 0 to 3, which is stored as {@code 0x0004_0003_0002_0001}.
 */
final class ParameterChooser {
    private static final int PARAMETER_VALUES = 8;
    private static final int BITS_PER_SIZE = 16;
    private static final int SIZE_MASK = (1 << BITS_PER_SIZE) - 1;
    private static final int SIZES_PER_LONG = Long.SIZE / BITS_PER_SIZE;

    // For each length, the sizes of its code.
    private final long[] sizesForK0To3;
    private final long[] sizesForK4To7;

    private long totalsForK0To3;
    private long totalsForK4To7;

    ParameterChooser(int maxLength) {
        sizesForK0To3 = new long[maxLength + 1];
        sizesForK4To7 = new long[maxLength + 1];
        for (int length = 1; length <= maxLength; length++) {
            for (int k = 0; k < PARAMETER_VALUES; k++) {
                long[] sizes = k < SIZES_PER_LONG ? sizesForK0To3 : sizesForK4To7;
                sizes[length] |= (long) ExpGolomb.sizeOf(length, k) << shiftOf(k);
            }
        }
    }

    /** Creates a second chooser that shares the first one's tables of code sizes, to save memory. */
    ParameterChooser(ParameterChooser first) {
        sizesForK0To3 = first.sizesForK0To3;
        sizesForK4To7 = first.sizesForK4To7;
    }

    void clear() {
        totalsForK0To3 = 0;
        totalsForK4To7 = 0;
    }

    void add(int length) {
        totalsForK0To3 += sizesForK0To3[length];
        totalsForK4To7 += sizesForK4To7[length];
    }

    int cheapest() {
        int best = 0;
        for (int k = 1; k < PARAMETER_VALUES; k++) {
            if (totalBits(k) < totalBits(best)) {
                best = k;
            }
        }
        return best;
    }

    int totalBits(int k) {
        long totals = k < SIZES_PER_LONG ? totalsForK0To3 : totalsForK4To7;
        return (int) (totals >>> shiftOf(k)) & SIZE_MASK;
    }

    private static int shiftOf(int k) {
        return (k % SIZES_PER_LONG) * BITS_PER_SIZE;
    }
}
