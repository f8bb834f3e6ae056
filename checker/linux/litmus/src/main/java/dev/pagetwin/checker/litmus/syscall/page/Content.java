package dev.pagetwin.checker.litmus.syscall.page;

import java.util.Arrays;
import java.util.function.IntUnaryOperator;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The data and tags of one page: a byte and a tag for each granule. Immutable. In a page above 4K, programs use only
 * 256 granules, which are spread evenly, and include the first and the last.
 */
public final class Content {
    public static final int GRANULES = 256;
    public static final int TAGS = 16;

    /**
     * The data of a granule whose bytes are not all from one write, or whose frame is poisoned. No program writes it.
     */
    public static final int TORN = 255;

    /** The number of different bytes that a program can write: all below {@link #TORN}. */
    public static final int WRITABLE_BYTES = TORN;

    /** The byte that fills the source of {@code UFFDIO_COPY}. */
    public static final int COPIED = 200;

    /**
     * From this value on, data stands for pseudo-random bytes, which differ by granule and do not compress. A lower
     * value fills the granule, or for some values one half of it.
     */
    public static final int NOISE = 201;

    /** A new page: data 0 and tags 0. */
    public static final Content ZERO = new Content(new byte[2 * GRANULES]);

    public enum Field {
        DATA,
        TAG
    }

    /** The data byte of each granule, followed by the tag of each granule. */
    private final byte[] bytes;

    /** The cached hash code, or 0 if it is not computed yet. */
    private int hash;

    private Content(byte[] bytes) {
        this.bytes = bytes;
    }

    /** Reads 256 data bytes followed by 256 tags, starting at the index {@code from}. */
    public static Content of(byte[] bytes, int from) {
        return new Content(Arrays.copyOfRange(bytes, from, from + 2 * GRANULES));
    }

    public int get(Field field, int granule) {
        return Byte.toUnsignedInt(bytes[field.ordinal() * GRANULES + granule]);
    }

    public Content with(Field field, int first, int count, IntUnaryOperator value) {
        byte[] changed = bytes.clone();
        for (int granule = first; granule < first + count; granule++) {
            changed[field.ordinal() * GRANULES + granule] = (byte) value.applyAsInt(granule);
        }
        return new Content(changed);
    }

    /** The first granule of a range in which the two differ, or -1. */
    public int firstDifferingGranule(Content other, Field field, int first, int count) {
        int from = field.ordinal() * GRANULES + first;
        int at = Arrays.mismatch(bytes, from, from + count, other.bytes, from, from + count);
        return at < 0 ? -1 : first + at;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Content content && Arrays.equals(bytes, content.bytes);
    }

    @Override
    public int hashCode() {
        if (hash == 0) {
            hash = Arrays.hashCode(bytes);
        }
        return hash;
    }
}
