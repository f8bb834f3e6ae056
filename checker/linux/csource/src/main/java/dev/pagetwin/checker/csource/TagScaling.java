package dev.pagetwin.checker.csource;

import dev.pagetwin.impl.page.NibbleTags;
import java.util.Arrays;

/**
 * Converts {@link NibbleTags} between the model's page and a full one: {@code 3 7} are {@code 3 3 3 3 7 7 7 7} in eight
 * granules.
 */
final class TagScaling {
    private static final int TAG_BITS = 4;

    private TagScaling() {}

    static void expand(byte[] modelPage, int modelGranules, byte[] fullPage) {
        // Byte i holds the tags of granules 2i and 2i + 1, in its low and its high half.
        int fullGranules = 2 * fullPage.length;
        for (int i = 0; i < fullPage.length; i++) {
            int modelGranuleOfLow = (int) (2L * i * modelGranules / fullGranules);
            int modelGranuleOfHigh = (int) ((2L * i + 1) * modelGranules / fullGranules);
            int low = NibbleTags.get(modelPage, /* base= */ 0, modelGranuleOfLow);
            int high = NibbleTags.get(modelPage, /* base= */ 0, modelGranuleOfHigh);
            fullPage[i] = (byte) (low | high << TAG_BITS);
        }
    }

    static void shrink(byte[] fullPage, byte[] modelPage, int modelGranules) {
        Arrays.fill(modelPage, (byte) 0);
        long fullGranules = 2L * fullPage.length;
        for (int granule = 0; granule < modelGranules; granule++) {
            // The inverse of the division in expand, rounded up.
            int firstOfRun = (int) Math.ceilDiv(granule * fullGranules, modelGranules);
            NibbleTags.set(modelPage, 0, granule, NibbleTags.get(fullPage, 0, firstOfRun));
        }
    }
}
