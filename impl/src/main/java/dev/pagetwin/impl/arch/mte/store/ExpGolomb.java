package dev.pagetwin.impl.arch.mte.store;

/**
 * The Exp-Golomb code, in which {@link TagRuns} stores the length of a run. The code has a parameter {@code k}. A small
 * {@code k} suits short runs, and a large {@code k} long runs.
 *
 * <p>Let {@code value = length - 1 + 2^k}, and let {@code topBit} be the position of its highest set bit. The code has
 * three parts: {@code topBit - k} zeroes, a 1 bit, and the low {@code topBit} bits of the value, lowest first. For
 * example, length 5 with {@code k = 0} has the value 101 in binary, so {@code topBit} is 2. The three parts are then
 * 00, 1 and 10.
 *
 * <p>Where a number holds a sequence of bits, the first bit of the sequence is the lowest bit of the number.
 */
final class ExpGolomb {
    private ExpGolomb() {}

    static int sizeOf(int length, int k) {
        int topBit = highestSetBit(length - 1 + (1 << k));
        // There are topBit - k zeroes, a 1 bit, and topBit low bits.
        return 2 * topBit - k + 1;
    }

    static void write(BitWriter writer, byte[] out, int length, int k) {
        int value = length - 1 + (1 << k);
        int topBit = highestSetBit(value);
        int zeroes = topBit - k;
        // Bits go out from the low end, so shifting left puts bits in front: first the 1 bit, and then the zeroes.
        int afterZeroes = 1 | (lowBits(value, topBit) << 1);
        writer.append(out, afterZeroes << zeroes, zeroes + 1 + topBit);
    }

    static int firstLength(long bits, int k) {
        int zeroes = Long.numberOfTrailingZeros(bits);
        int topBit = k + zeroes;
        int afterOneBit = (int) (bits >>> (zeroes + 1));
        int value = (1 << topBit) | lowBits(afterOneBit, topBit);
        return value + 1 - (1 << k);
    }

    static int sizeOfFirst(long bits, int k) {
        int zeroes = Long.numberOfTrailingZeros(bits);
        int topBit = k + zeroes;
        return zeroes + 1 + topBit;
    }

    static int highestSetBit(int value) {
        return Integer.SIZE - 1 - Integer.numberOfLeadingZeros(value);
    }

    private static int lowBits(int value, int width) {
        return value & ((1 << width) - 1);
    }
}
