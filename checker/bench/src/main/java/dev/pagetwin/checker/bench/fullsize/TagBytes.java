package dev.pagetwin.checker.bench.fullsize;

/**
 * Converts the memory tags of a page for {@link PlainKernel}. A page in memory has one byte for the tag of each 16-byte
 * granule. A page in swap has two tags in each byte, with the even granule in the low four bits.
 */
final class TagBytes {
    private static final int BITS_PER_TAG = 4;
    private static final int TAG_MASK = 0xf;

    private TagBytes() {}

    static byte[] pack(byte[] tags) {
        byte[] packed = new byte[BenchmarkProcess.GRANULES / 2];
        for (int granule = 0; granule < BenchmarkProcess.GRANULES; granule++) {
            packed[granule / 2] |= (byte) (tags[granule] << shiftOf(granule));
        }
        return packed;
    }

    static byte[] unpack(byte[] packed) {
        byte[] tags = new byte[BenchmarkProcess.GRANULES];
        for (int granule = 0; granule < BenchmarkProcess.GRANULES; granule++) {
            tags[granule] = (byte) ((packed[granule / 2] >> shiftOf(granule)) & TAG_MASK);
        }
        return tags;
    }

    /** The position of a granule's tag within its packed byte. */
    private static int shiftOf(int granule) {
        return granule % 2 == 0 ? 0 : BITS_PER_TAG;
    }
}
