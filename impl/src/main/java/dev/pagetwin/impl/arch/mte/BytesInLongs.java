package dev.pagetwin.impl.arch.mte;

/** Copies bytes to and from an array of longs, eight to a long, with the first byte in the low bits. */
final class BytesInLongs {
    private BytesInLongs() {}

    static int longsFor(int byteCount) {
        return (byteCount + Long.BYTES - 1) / Long.BYTES;
    }

    /** Writes the bytes into the longs from index {@code at} on, which must be 0. */
    static void pack(byte[] bytes, long[] longs, int at) {
        for (int i = 0; i < bytes.length; i++) {
            longs[at + i / Long.BYTES] |= Byte.toUnsignedLong(bytes[i]) << shiftOfByte(i);
        }
    }

    static void unpack(long[] longs, int at, byte[] bytesOut) {
        for (int i = 0; i < bytesOut.length; i++) {
            bytesOut[i] = (byte) (longs[at + i / Long.BYTES] >>> shiftOfByte(i));
        }
    }

    private static int shiftOfByte(int i) {
        return (i % Long.BYTES) * Byte.SIZE;
    }
}
