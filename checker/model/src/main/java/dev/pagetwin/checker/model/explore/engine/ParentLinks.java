package dev.pagetwin.checker.model.explore.engine;

import java.util.Arrays;

/**
 * How each state of one partition and level was reached: its parent's {@link StatePosition}, and its ordinal among that
 * parent's successors, as two varints. States arrive in the order of their parents, so only the difference from the
 * previous parent is stored. A link then takes about two bytes.
 */
final class ParentLinks {
    /** Room for two varints of 64 bits. */
    private static final int MAX_LINK_BYTES = 20;

    // Each byte of a varint holds seven bits of the value, and a bit that says whether another byte follows.
    private static final int VALUE_BITS = 7;
    private static final long VALUE_MASK = 0x7F;
    private static final int CONTINUATION_BIT = 0x80;

    private static final long MAX_ARRAY_LENGTH = Integer.MAX_VALUE - 8;

    private byte[] bytes = new byte[64];

    private int used;

    private long lastParent;

    /** {@code bytes} is what {@link #bytes()} has returned after {@link #trim}. */
    static ParentLookup.ParentLink linkAt(byte[] bytes, long index) {
        // A parent is stored as a difference from the previous one, so all earlier links must be read too.
        Reader reader = new Reader(bytes, bytes.length);
        for (long i = 0; i <= index; i++) {
            reader.next();
        }
        return new ParentLookup.ParentLink(reader.parent(), reader.ordinal());
    }

    void add(long parent, int ordinal) {
        if (used + MAX_LINK_BYTES > bytes.length) {
            bytes = Arrays.copyOf(bytes, (int) Math.min(MAX_ARRAY_LENGTH, bytes.length * 2L));
        }
        putVarint(parent - lastParent);
        putVarint(ordinal);
        lastParent = parent;
    }

    private void putVarint(long value) {
        long rest = value;
        while (rest >>> VALUE_BITS != 0) {
            bytes[used++] = (byte) (rest | CONTINUATION_BIT);
            rest >>>= VALUE_BITS;
        }
        bytes[used++] = (byte) rest;
    }

    byte[] bytes() {
        return bytes;
    }

    void trim() {
        bytes = Arrays.copyOf(bytes, used);
    }

    Reader reader() {
        return new Reader(bytes, used);
    }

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

        boolean next() {
            if (at == end) {
                return false;
            }
            parent += readVarint();
            ordinal = (int) readVarint();
            return true;
        }

        private long readVarint() {
            long value = 0;
            for (int shift = 0; ; shift += VALUE_BITS) {
                byte b = bytes[at++];
                value |= (b & VALUE_MASK) << shift;
                boolean isLastByte = (b & CONTINUATION_BIT) == 0;
                if (isLastByte) {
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
