package dev.pagetwin.checker.linux.series.reuse;

import java.nio.ByteBuffer;

/**
 * LEB128, DWARF's encoding of numbers in a variable number of bytes. Each byte holds seven bits of the value, the
 * lowest first, and its top bit says that another byte follows.
 */
final class Leb128 {
    private static final int BITS = 7;
    private static final int VALUE = 0x7f;
    private static final int MORE = 0x80;

    private Leb128() {}

    static int unsigned(ByteBuffer in) {
        int value = 0;
        for (int shift = 0; ; shift += BITS) {
            int next = in.get();
            value |= (next & VALUE) << shift;
            if ((next & MORE) == 0) {
                return value;
            }
        }
    }

    static int signed(ByteBuffer in) {
        int start = in.position();
        int value = unsigned(in);
        int unusedBits = Math.max(0, Integer.SIZE - BITS * (in.position() - start));
        // Extend the sign from the highest bit that was read.
        return (value << unusedBits) >> unusedBits;
    }

    static byte[] encodeSigned(int value) {
        int bitsWithSign = Integer.SIZE + 1 - Integer.numberOfLeadingZeros(value < 0 ? ~value : value);
        byte[] bytes = new byte[(bitsWithSign + BITS - 1) / BITS];
        for (int i = 0; i < bytes.length; i++) {
            int sevenBits = (value >> (BITS * i)) & VALUE;
            boolean isLast = i + 1 == bytes.length;
            bytes[i] = (byte) (isLast ? sevenBits : sevenBits | MORE);
        }
        return bytes;
    }
}
