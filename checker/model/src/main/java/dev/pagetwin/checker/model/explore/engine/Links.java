package dev.pagetwin.checker.model.explore.engine;

import java.util.Arrays;

/**
 * Parent links for the states of one partition and level: parent and successor index. Parents arrive in
 * ascending order, so delta encoding takes about two bytes per state, less than a key or payload. Traces can be
 * rebuilt without expanding whole levels again, and the search needs no lookups.
 */
final class Links {
    /** Room for two varints of 64 bits. */
    private static final int MAX_LINK_BYTES = 20;

    private static final int INDEX_BITS = 40;

    private byte[] bytes;
    private int used;
    private long last;

    Links() {
        this(new byte[64], 0);
    }

    private Links(byte[] bytes, int used) {
        this.bytes = bytes;
        this.used = used;
    }

    static Links of(byte[] bytes) {
        return new Links(bytes, bytes.length);
    }

    /** Packs partition and index into a state's position within its level. */
    static long position(int partition, long index) {
        return (long) partition << INDEX_BITS | index;
    }

    static int partition(long position) {
        return (int) (position >>> INDEX_BITS);
    }

    static long index(long position) {
        return position & (1L << INDEX_BITS) - 1;
    }

    void add(long parent, int ordinal) {
        if (used + MAX_LINK_BYTES > bytes.length) {
            bytes = Arrays.copyOf(bytes, (int) Math.min(Integer.MAX_VALUE - 8L, bytes.length * 2L));
        }
        put(parent - last);
        put(ordinal);

        last = parent;
    }

    private void put(long value) {
        long rest = value;
        while (rest >>> 7 != 0) {
            bytes[used++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        bytes[used++] = (byte) rest;
    }

    byte[] bytes() {
        return bytes;
    }

    /** Frees unused capacity. */
    void trim() {
        bytes = Arrays.copyOf(bytes, used);
    }

    Reader reader() {
        return new Reader(bytes, used);
    }

    /** Reads links one after the other. */
    static final class Reader {
        private final byte[] bytes;
        private final int end;
        private int at;
        private long parent;
        private int ordinal;

        private Reader(byte[] bytes, int end) {
            this.bytes = bytes;
            this.end = end;
        }

        /** Goes to the next link; false at the end. */
        boolean next() {
            if (at == end) {
                return false;
            }
            parent += get();
            ordinal = (int) get();

            return true;
        }

        private long get() {
            long value = 0;
            for (int shift = 0; ; shift += 7) {
                byte b = bytes[at++];
                value |= (b & 0x7FL) << shift;
                if (b >= 0) {
                    return value;
                }
            }
        }

        long parent() {
            return parent;
        }

        int ordinal() {
            return ordinal;
        }
    }
}
