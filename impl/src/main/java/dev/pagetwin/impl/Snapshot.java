package dev.pagetwin.impl;

import java.util.Arrays;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A copy of the whole state of the modelled kernel, from which the kernel can be restored. It includes stale tag
 * memory, and the state of the architecture's hooks, such as the tags of swapped-out pages. Immutable; equal states
 * give equal snapshots.
 *
 * <p>A snapshot is an array of longs, called words. Each part of the kernel writes its values to a {@link Writer}, and
 * later reads them from a {@link Reader} in the same order. A long takes a word of its own. Bytes, and ints that fit in
 * a byte, are packed eight to a word. Such a word of bytes keeps filling up even after longs were appended behind it.
 */
public final class Snapshot {
    /** A byte that stands in for an int outside -127 to 127. The int itself is appended as a word of its own. */
    private static final byte WIDE_INT = Byte.MIN_VALUE;

    private final long[] words;

    private Snapshot(long[] words) {
        this.words = words;
    }

    public int packedWords() {
        return words.length;
    }

    public void pack(long[] into, int from) {
        System.arraycopy(words, 0, into, from, words.length);
    }

    public static Snapshot unpacked(long[] words, int from, int length) {
        return new Snapshot(Arrays.copyOfRange(words, from, from + length));
    }

    @Override
    public boolean equals(@Nullable Object o) {
        return o instanceof Snapshot that && Arrays.equals(words, that.words);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(words);
    }

    /**
     * Builds a snapshot from values written in a fixed order. A writer can be used again after {@code take}. Arrays are
     * copied in plain loops: most have only two or three elements, for which a bulk copy is slower.
     */
    public static final class Writer {
        private long[] words = new long[32];

        private int count;

        private int byteWordIndex;

        /** The position of the next byte in its word, in bits. {@code Long.SIZE} means that a new word must begin. */
        private int shift = Long.SIZE;

        public void put(long[] values) {
            for (long value : values) {
                putLong(value);
            }
        }

        public void put(int[] values) {
            for (int value : values) {
                putInt(value);
            }
        }

        public void put(byte[] values) {
            for (byte value : values) {
                putByte(value);
            }
        }

        public void putInt(int value) {
            if (value > WIDE_INT && value <= Byte.MAX_VALUE) {
                putByte((byte) value);
            } else {
                putByte(WIDE_INT);
                putLong(value);
            }
        }

        public void putByte(byte value) {
            if (shift == Long.SIZE) {
                beginByteWord();
            }
            words[byteWordIndex] |= (value & 0xffL) << shift;
            shift += Byte.SIZE;
        }

        private void beginByteWord() {
            byteWordIndex = count;
            shift = 0;
            putLong(0);
        }

        private void putLong(long value) {
            if (count == words.length) {
                words = Arrays.copyOf(words, 2 * count);
            }
            words[count++] = value;
        }

        public Snapshot take() {
            Snapshot taken = new Snapshot(Arrays.copyOf(words, count));
            clear();
            return taken;
        }

        /** Like {@link #take()}, but saves the allocation by returning {@code earlier} if that has the same words. */
        public Snapshot take(Snapshot earlier) {
            if (!Arrays.equals(words, 0, count, earlier.words, 0, earlier.words.length)) {
                return take();
            }
            clear();
            return earlier;
        }

        private void clear() {
            count = 0;
            shift = Long.SIZE;
        }
    }

    public static final class Reader {
        private final long[] words;

        private int next;

        private long byteWord;

        /** The position of the next byte in {@link #byteWord}, in bits. {@code Long.SIZE} means that it is used up. */
        private int shift = Long.SIZE;

        public Reader(Snapshot from) {
            this.words = from.words;
        }

        public void get(long[] values) {
            for (int i = 0; i < values.length; i++) {
                values[i] = words[next++];
            }
        }

        public void get(int[] values) {
            for (int i = 0; i < values.length; i++) {
                values[i] = getInt();
            }
        }

        public void get(byte[] values) {
            for (int i = 0; i < values.length; i++) {
                values[i] = getByte();
            }
        }

        public int getInt() {
            byte value = getByte();
            return value == WIDE_INT ? (int) words[next++] : value;
        }

        public byte getByte() {
            if (shift == Long.SIZE) {
                byteWord = words[next++];
                shift = 0;
            }
            byte value = (byte) (byteWord >>> shift);
            shift += Byte.SIZE;
            return value;
        }

        /** Reads all remaining words. The kernel writes the state of the architecture's hooks there, at the end. */
        public long[] rest() {
            long[] rest = Arrays.copyOfRange(words, next, words.length);
            next = words.length;
            return rest;
        }
    }
}
