package dev.pagetwin.spec.state;

import java.util.Arrays;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The memory tags of one page, as an immutable value. A page consists of 1 to 4096 granules (16 bytes each on arm64),
 * and each granule has a 4-bit tag.
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public final class Tags {
    /** The number of granules in a 64K page. */
    public static final int MAX_GRANULES = 4096;

    private static final String DIGITS = "0123456789abcdef";

    private static final @Nullable Tags[] ZEROS = new Tags[MAX_GRANULES + 1];

    private final byte[] granules;

    private Tags(byte[] granules) {
        this.granules = granules;
    }

    /** The tags of a page with this many granules, all with tag 0. */
    public static Tags zero(int granules) {
        Tags zero = ZEROS[granules];
        if (zero == null) {
            zero = new Tags(new byte[granules]);
            ZEROS[granules] = zero;
        }
        return zero;
    }

    /**
     * One tag per granule. The array is copied.
     *
     * @throws IllegalArgumentException if a tag is not 0 to 15
     */
    public static Tags of(byte... granules) {
        for (byte tag : granules) {
            if (tag < 0 || tag > 15) {
                throw new IllegalArgumentException("tag " + tag + " is not 0 to 15");
            }
        }
        return new Tags(granules.clone());
    }

    /** How many granules the page has. */
    public int granules() {
        return granules.length;
    }

    /** The tag of one granule, 0 to 15. */
    public int get(int granule) {
        return granules[granule];
    }

    /**
     * These tags with one granule changed.
     *
     * @throws IllegalArgumentException if the tag is not 0 to 15
     */
    public Tags with(int granule, int tag) {
        return with(granule, granule + 1, tag);
    }

    /**
     * A copy with the granules from {@code from} (inclusive) to {@code to} (exclusive) set to the tag.
     *
     * @throws IllegalArgumentException if the tag is not 0 to 15
     */
    public Tags with(int from, int to, int tag) {
        if (tag < 0 || tag > 15) {
            throw new IllegalArgumentException("tag " + tag + " is not 0 to 15");
        }
        byte[] copy = granules.clone();
        Arrays.fill(copy, from, to, (byte) tag);
        return new Tags(copy);
    }

    /** Whether the tags equal this array, one element per granule. */
    public boolean are(byte[] tags) {
        return Arrays.equals(granules, tags);
    }

    public boolean isZero() {
        return equals(zero(granules.length));
    }

    @Override
    public boolean equals(@Nullable Object o) {
        return o == this || o instanceof Tags that && Arrays.equals(granules, that.granules);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(granules);
    }

    /** One hexadecimal digit per granule. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder(granules.length);
        for (byte tag : granules) {
            text.append(DIGITS.charAt(tag));
        }
        return text.toString();
    }
}
