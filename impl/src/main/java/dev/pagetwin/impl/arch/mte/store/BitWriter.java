package dev.pagetwin.impl.arch.mte.store;

/** Writes a sequence of bits into a byte array, filling each byte from its lowest bit. */
final class BitWriter {
    private long pendingBits;

    private int pendingBitCount;

    private int writeAt;

    void startAt(int at) {
        pendingBits = 0;
        pendingBitCount = 0;
        writeAt = at;
    }

    /** Appends a value, which must fit in {@code width} bits, and writes each byte that is complete. */
    void append(byte[] out, int value, int width) {
        pendingBits |= (long) value << pendingBitCount;
        pendingBitCount += width;
        while (pendingBitCount >= Byte.SIZE) {
            out[writeAt++] = (byte) pendingBits;
            pendingBits >>>= Byte.SIZE;
            pendingBitCount -= Byte.SIZE;
        }
    }

    /** Writes the last byte if it is incomplete, padded with zeroes. */
    void finish(byte[] out) {
        for (; pendingBitCount > 0; pendingBitCount -= Byte.SIZE) {
            out[writeAt++] = (byte) pendingBits;
            pendingBits >>>= Byte.SIZE;
        }
    }
}
