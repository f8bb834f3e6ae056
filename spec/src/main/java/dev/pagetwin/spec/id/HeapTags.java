package dev.pagetwin.spec.id;

import java.util.Arrays;
import java.util.Random;

/**
 * The tags that {@code tag-heap} stores. They look random, but depend only on the arguments, so that a step repeats.
 */
public final class HeapTags {
    /** 2^64 divided by the golden ratio. It spreads small seeds, whose first random numbers would be alike. */
    private static final long SEED_SPREAD = 0x9E3779B97F4A7C15L;

    private static final long TAG_VALUES = 16;

    private HeapTags() {}

    /**
     * One tag for each granule of a page that is divided evenly among objects. Neighbours get different tags, as from
     * an allocator that detects linear overflows.
     *
     * @param objects 1 to {@code granules}
     * @param highestTag 0 to 15. With 0 all tags are 0, and with 1 they alternate
     */
    public static byte[] of(int granules, int objects, int highestTag) {
        // The sequence of Random is part of its specification, so a file means the same on every JDK.
        Random random = new Random((TAG_VALUES * objects + highestTag) * SEED_SPREAD);
        byte[] tags = new byte[granules];
        int tag = random.nextInt(highestTag + 1);
        for (int object = 0; highestTag > 0 && object < objects; object++) {
            Arrays.fill(tags, object * granules / objects, (object + 1) * granules / objects, (byte) tag);
            tag = (tag + 1 + random.nextInt(highestTag)) % (highestTag + 1);
        }
        return tags;
    }
}
