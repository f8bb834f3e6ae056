package dev.pagetwin.checker.csource;

import java.util.Arrays;

/**
 * Reads and converts the tags of one page, packed two to a byte. The tag of the even granule is in the low half.
 *
 * <p>A page of the model has fewer granules than the full page that the C code sees. So each granule of the model
 * stands for a run of granules in C. For example, the model's two tags {@code 3 7} are {@code 3 3 3 3 7 7 7 7} in a
 * full page of eight granules.
 */
final class PackedTags {
    private static final int TAG_BITS = 4;
    private static final int TAG_MASK = 0xf;

    private PackedTags() {}

    /** Returns the tag of one granule. */
    static int get(byte[] tags, int granule) {
        return (tags[granule >> 1] >> (TAG_BITS * (granule & 1))) & TAG_MASK;
    }

    /** Sets the tag of one granule, which must still be 0. */
    static void put(byte[] tags, int granule, int tag) {
        tags[granule / 2] |= (byte) (tag << (TAG_BITS * (granule % 2)));
    }

    /** Fills {@code fullPage} by repeating each tag of {@code modelPage} over its run. */
    static void expand(byte[] modelPage, int modelGranules, byte[] fullPage) {
        int fullGranules = 2 * fullPage.length;
        for (int i = 0; i < fullPage.length; i++) {
            int low = get(modelPage, (int) (2L * i * modelGranules / fullGranules));
            int high = get(modelPage, (int) ((2L * i + 1) * modelGranules / fullGranules));
            fullPage[i] = (byte) (low | high << TAG_BITS);
        }
    }

    /** Fills {@code modelPage} with the first tag of each run of {@code fullPage}. */
    static void shrink(byte[] fullPage, byte[] modelPage, int modelGranules) {
        Arrays.fill(modelPage, (byte) 0);
        long fullGranules = 2L * fullPage.length;
        for (int granule = 0; granule < modelGranules; granule++) {
            // The inverse of the division in expand, rounded up.
            int firstOfRun = (int) ((granule * fullGranules + modelGranules - 1) / modelGranules);
            put(modelPage, granule, get(fullPage, firstOfRun));
        }
    }
}
