package dev.pagetwin.checker.bench.tags;

import dev.pagetwin.impl.page.NibbleTags;
import java.util.Locale;
import java.util.SplittableRandom;

/**
 * Seeded random generators for a page's tags. Each states its sources and assumptions. The only published statistics,
 * from the MTE tag compression series, give how many pages compress but not their tag patterns.
 */
public enum TagDistribution {
    /** All tags are 0, as in a PROT_MTE page whose tags were never set. */
    ALL_ZERO {
        @Override
        void fill(SplittableRandom random, int granules, byte[] packed) {
            // All tags stay 0.
        }
    },

    /** One non-zero tag throughout, as inside a large allocation. */
    ONE_TAG {
        @Override
        void fill(SplittableRandom random, int granules, byte[] packed) {
            set(packed, 0, granules, random.nextInt(1, TAGS));
        }
    },

    /**
     * A heap page of Scudo's primary allocator. Blocks are contiguous and may cross page boundaries; sizes follow the
     * 64-bit {@code AndroidSizeClassConfig} up to 4112 bytes. A block in use has a header granule with tag 0, then a
     * chunk with a random non-zero tag, then tag 0 if space remains. Tag parity alternates between blocks ({@code
     * UseOddEvenTags}, https://reviews.llvm.org/D84361). A freed chunk gets another tag of the same parity.
     *
     * <p>Assumptions: all size classes have equally many pages; chunk sizes are uniform within a class; a block's
     * unused tail has tag 0; of 20 blocks, 16 are in use, 2 are freed and 2 were never used (tag 0).
     */
    SCUDO {
        @Override
        void fill(SplittableRandom random, int granules, byte[] packed) {
            int at = random.nextInt(CLASSES.length);
            int size = CLASSES[at] / GRANULE;
            int below = (at == 0 ? GRANULE : CLASSES[at - 1]) / GRANULE;
            int begin = -random.nextInt(size);
            int parity = random.nextInt(2);
            for (int block = begin; block < granules; block += size) {
                boolean used = random.nextInt(20) < 18;
                int chunk = random.nextInt(below, size);
                int tag = parity == 1 ? random.nextInt(8) * 2 + 1 : random.nextInt(1, 8) * 2;
                if (used) {
                    set(packed, Math.max(0, block + 1), Math.min(granules, block + 1 + chunk), tag);
                }
                parity = 1 - parity;
            }
        }
    },

    /**
     * A stack page with MTE stack tagging. Address-taken variables fill whole granules, with tags derived from the
     * frame's base tag. The rest of the frame, and memory below the stack pointer, has tag 0 (Stack instrumentation
     * with ARM Memory Tagging Extension, https://github.com/google/sanitizers/wiki).
     *
     * <p>Assumptions: the stack pointer is anywhere in the page; a frame has 2 to 12 untagged granules and 0 to 3
     * variables; one variable in eight is an array of 4 to 32 granules, the others take 1 or 2.
     */
    STACK {
        @Override
        void fill(SplittableRandom random, int granules, byte[] packed) {
            int granule = random.nextInt(granules);
            while (granule < granules) {
                granule += random.nextInt(2, 13);
                int base = random.nextInt(TAGS);
                int variables = random.nextInt(4);
                for (int i = 0; i < variables && granule < granules; i++) {
                    int size = random.nextInt(8) == 0 ? random.nextInt(4, 33) : random.nextInt(1, 3);
                    set(packed, granule, Math.min(granules, granule + size), (base + i) % TAGS);
                    granule += size;
                }
            }
        }
    },

    /** No two neighbours have the same tag, and all 16 tags occur: no runs at all. */
    ADVERSARIAL {
        @Override
        void fill(SplittableRandom random, int granules, byte[] packed) {
            int tag = random.nextInt(TAGS);
            for (int granule = 0; granule < granules; granule++) {
                tag = granule < TAGS ? (tag + 1) % TAGS : (tag + random.nextInt(1, TAGS)) % TAGS;
                NibbleTags.set(packed, 0, granule, tag);
            }
        }
    };

    private static final int TAGS = 16;
    private static final int GRANULE = 16;
    private static final int[] CLASSES = {
        32, 48, 64, 80, 96, 112, 144, 176, 192, 224, 288, 352, 448, 592, 800, 1104, 1648, 2096, 2576, 3120, 4112
    };

    abstract void fill(SplittableRandom random, int granules, byte[] packed);

    /** Generates a page's tags, two per byte. Deterministic in its arguments. */
    public byte[] page(long seed, int page, int granules) {
        byte[] packed = new byte[(granules + 1) >> 1];
        fill(new SplittableRandom(seed * 1_000_003 + page), granules, packed);
        return packed;
    }

    /** The distribution's name in tables: {@code one-tag}. */
    public String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    private static void set(byte[] packed, int from, int to, int tag) {
        for (int granule = from; granule < to; granule++) {
            NibbleTags.set(packed, 0, granule, tag);
        }
    }
}
