package dev.pagetwin.checker.linux.series.reuse;

import java.nio.ByteBuffer;

/** DWARF's encoding of numbers: seven bits in each byte, the lowest first, and a top bit if another byte follows. */
final class Leb128 {
    private static final int BITS_PER_BYTE = 7;
    private static final int VALUE_MASK = 0x7f;
    private static final int CONTINUATION_BIT = 0x80;

    private Leb128() {}

    static int readUnsigned(ByteBuffer in) {
        int value = 0;
        for (int shift = 0; ; shift += BITS_PER_BYTE) {
            int next = in.get();
            value |= (next & VALUE_MASK) << shift;
            if ((next & CONTINUATION_BIT) == 0) {
                return value;
            }
        }
    }

    static int readSigned(ByteBuffer in) {
        int start = in.position();
        int value = readUnsigned(in);
        int unusedBits = Math.max(0, Integer.SIZE - BITS_PER_BYTE * (in.position() - start));
        return (value << unusedBits) >> unusedBits;
    }

    static byte[] encodeSigned(int value) {
        int bitsWithSign = Integer.SIZE + 1 - Integer.numberOfLeadingZeros(value < 0 ? ~value : value);
        byte[] bytes = new byte[Math.ceilDiv(bitsWithSign, BITS_PER_BYTE)];
        for (int i = 0; i < bytes.length; i++) {
            int sevenBits = (value >> (BITS_PER_BYTE * i)) & VALUE_MASK;
            boolean isLast = i + 1 == bytes.length;
            bytes[i] = (byte) (isLast ? sevenBits : sevenBits | CONTINUATION_BIT);
        }
        return bytes;
    }
}
