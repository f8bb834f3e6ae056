package dev.pagetwin.checker.model.explore.engine;

import java.util.Arrays;

/**
 * The parent links of the states of one partition and level, from which {@link TraceRebuilder} rebuilds a trace. A link
 * is the {@link StatePosition} of the state's parent in the previous level, and the state's <em>ordinal</em>: its index
 * among that parent's successors.
 *
 * <p>The links are stored in the order of their states, each as two varints: the distance from the previous link's
 * parent, and the ordinal. Parents arrive in ascending order, so a link takes about two bytes.
 */
final class ParentLinks {
    /** Room for two varints of 64 bits. */
    private static final int MAX_LINK_BYTES = 20;

    // Each byte of a varint holds seven bits of the value, and a bit that says whether another byte follows.
    private static final int VALUE_BITS = 7;
    private static final long VALUE_MASK = 0x7F;
    private static final int CONTINUATION_BIT = 0x80;

    private byte[] bytes;
    private int used;
    private long lastParent;

    ParentLinks() {
        this(new byte[64], 0);
    }

    private ParentLinks(byte[] bytes, int used) {
        this.bytes = bytes;
        this.used = used;
    }

    static ParentLinks fromBytes(byte[] bytes) {
        return new ParentLinks(bytes, bytes.length);
    }

    void add(long parent, int ordinal) {
        if (used + MAX_LINK_BYTES > bytes.length) {
            bytes = Arrays.copyOf(bytes, (int) Math.min(Integer.MAX_VALUE - 8L, bytes.length * 2L));
        }
        putVarint(parent - lastParent);
        putVarint(ordinal);
        lastParent = parent;
    }

    /** Appends a number with 7 bits per byte, lowest first. The top bit of a byte says that another follows. */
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
