package dev.pagetwin.impl;

import java.util.Arrays;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The exact state of a kernel and its arch hooks, including stale tag memory and all saved tags. Immutable; equal
 * states give equal snapshots.
 */
public final class Snapshot {
    private static final int INTS_PER_WORD = 4;

    private final long[] longs;
    private final int[] ints;
    private final byte[] bytes;

    private Snapshot(long[] longs, int[] ints, byte[] bytes) {
        this.longs = longs;
        this.ints = ints;
        this.bytes = bytes;
    }

    // ---- as words

    /** How many words {@link #pack} writes. */
    public int packedWords() {
        return (ints.length + INTS_PER_WORD - 1) / INTS_PER_WORD + (bytes.length + 7) / 8 + longs.length;
    }

    /**
     * Serialises the state losslessly. The state of the arch hooks comes last, verbatim.
     *
     * @throws ArithmeticException if a counter exceeds 16 bits
     */
    public void pack(long[] into, int from) {
        int at = from;
        for (int i = 0; i < ints.length; i += INTS_PER_WORD) {
            long word = 0;
            for (int j = i; j < Math.min(i + INTS_PER_WORD, ints.length); j++) {
                if ((short) ints[j] != ints[j]) {
                    throw new ArithmeticException("a counter is " + ints[j]);
                }
                word |= (ints[j] & 0xffffL) << 16 * (j - i);
            }
            into[at++] = word;
        }
        for (int i = 0; i < bytes.length; i += 8) {
            long word = 0;
            for (int j = i; j < Math.min(i + 8, bytes.length); j++) {
                word |= (bytes[j] & 0xffL) << 8 * (j - i);
            }
            into[at++] = word;
        }
        System.arraycopy(longs, 0, into, at, longs.length);
    }

    /** Deserialises the output of {@link #pack}, for a kernel configured like this snapshot's. */
    public Snapshot unpacked(long[] words, int from, int length) {
        int[] newInts = new int[ints.length];
        byte[] newBytes = new byte[bytes.length];
        int at = from;
        for (int i = 0; i < newInts.length; i++) {
            newInts[i] = (short) (words[at + i / INTS_PER_WORD] >>> 16 * (i % INTS_PER_WORD));
        }
        at += (newInts.length + INTS_PER_WORD - 1) / INTS_PER_WORD;
        for (int i = 0; i < newBytes.length; i++) {
            newBytes[i] = (byte) (words[at + (i >> 3)] >>> 8 * (i & 7));
        }
        at += (newBytes.length + 7) / 8;
        return new Snapshot(Arrays.copyOfRange(words, at, from + length), newInts, newBytes);
    }

    @Override
    public boolean equals(@Nullable Object o) {
        return o instanceof Snapshot that
                && Arrays.equals(bytes, that.bytes)
                && Arrays.equals(longs, that.longs)
                && Arrays.equals(ints, that.ints);
    }

    @Override
    public int hashCode() {
        return 31 * (31 * Arrays.hashCode(longs) + Arrays.hashCode(ints)) + Arrays.hashCode(bytes);
    }

    /** Builds a snapshot from arrays written in a fixed order. Reusable. */
    public static final class Writer {
        // Kept between snapshots, so that a snapshot costs three copies.
        private long[] longs = new long[0];
        private int[] ints = new int[0];
        private byte[] bytes = new byte[0];
        private int longCount;
        private int intCount;
        private int byteCount;

        public void put(long[] part) {
            if (longs.length < longCount + part.length) {
                longs = Arrays.copyOf(longs, Math.max(2 * longs.length, longCount + part.length));
            }
            System.arraycopy(part, 0, longs, longCount, part.length);
            longCount += part.length;
        }

        public void put(int[] part) {
            if (ints.length < intCount + part.length) {
                ints = Arrays.copyOf(ints, Math.max(2 * ints.length, intCount + part.length));
            }
            System.arraycopy(part, 0, ints, intCount, part.length);
            intCount += part.length;
        }

        public void put(byte[] part) {
            if (bytes.length < byteCount + part.length) {
                bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, byteCount + part.length));
            }
            System.arraycopy(part, 0, bytes, byteCount, part.length);
            byteCount += part.length;
        }

        /** Returns the snapshot and resets the writer. */
        public Snapshot take() {
            Snapshot taken = new Snapshot(
                    Arrays.copyOf(longs, longCount), Arrays.copyOf(ints, intCount), Arrays.copyOf(bytes, byteCount));
            clear();
            return taken;
        }

        /** Like {@link #take()}, but returns {@code earlier} if it is equal. */
        public Snapshot take(Snapshot earlier) {
            boolean same = Arrays.equals(bytes, 0, byteCount, earlier.bytes, 0, earlier.bytes.length)
                    && Arrays.equals(longs, 0, longCount, earlier.longs, 0, earlier.longs.length)
                    && Arrays.equals(ints, 0, intCount, earlier.ints, 0, earlier.ints.length);
            if (!same) {
                return take();
            }
            clear();
            return earlier;
        }

        private void clear() {
            longCount = 0;
            intCount = 0;
            byteCount = 0;
        }
    }

    /** Reads a snapshot's arrays in the order they were written. */
    public static final class Reader {
        private final Snapshot from;
        private int longAt;
        private int intAt;
        private int byteAt;

        public Reader(Snapshot from) {
            this.from = from;
        }

        public void get(long[] part) {
            System.arraycopy(from.longs, longAt, part, 0, part.length);
            longAt += part.length;
        }

        public void get(int[] part) {
            System.arraycopy(from.ints, intAt, part, 0, part.length);
            intAt += part.length;
        }

        public void get(byte[] part) {
            System.arraycopy(from.bytes, byteAt, part, 0, part.length);
            byteAt += part.length;
        }

        /** The remaining longs: the state of the arch hooks. */
        public long[] rest() {
            long[] rest = Arrays.copyOfRange(from.longs, longAt, from.longs.length);
            longAt = from.longs.length;
            return rest;
        }
    }
}
