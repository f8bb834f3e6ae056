package dev.pagetwin.impl.page;

import org.apiguardian.api.API;

/** Tags at 4 bits per granule: granule 0 in the low half of the first byte, granule 1 in its high half. */
@API(status = API.Status.MAINTAINED, since = "1.1")
public final class NibbleTags {
    private NibbleTags() {}

    /** The tag of one granule, 0 to 15, of the page whose tags begin at this byte. */
    public static int get(byte[] packed, int base, int granule) {
        return (packed[base + (granule >> 1)] >>> shift(granule)) & 0xf;
    }

    /** Sets a granule's tag to the low 4 bits of {@code tag}. */
    public static void set(byte[] packed, int base, int granule, int tag) {
        int at = base + (granule >> 1);
        int kept = packed[at] & ~(0xf << shift(granule));
        packed[at] = (byte) (kept | (tag & 0xf) << shift(granule));
    }

    /** Unpacks the tags to one byte per granule. */
    public static void unpack(byte[] packed, byte[] out) {
        int pairs = out.length / 2;
        for (int i = 0; i < pairs; i++) {
            out[2 * i] = (byte) (packed[i] & 0xf);
            out[2 * i + 1] = (byte) (packed[i] >>> 4 & 0xf);
        }
        if (out.length % 2 == 1) {
            out[2 * pairs] = (byte) (packed[pairs] & 0xf);
        }
    }

    private static int shift(int granule) {
        return (granule & 1) << 2;
    }
}
