package dev.pagetwin.impl.arch.mte.store;

import dev.pagetwin.impl.page.NibbleTags;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Converts between a page's tags and its runs, the sequences of granules with the same tag. Tags are packed two to a
 * byte, with the even granule in the low half.
 */
final class PackedRuns {
    private static final int TAG_BITS = 4;
    private static final int TAG_MASK = (1 << TAG_BITS) - 1;
    private static final int TAGS_PER_LONG = Long.SIZE / TAG_BITS;

    private static final VarHandle LITTLE_ENDIAN_LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private PackedRuns() {}

    /**
     * Finds the runs of a page, and returns their number. For example, the tags 0 0 5 5 5 0 form three runs, with the
     * tags 0, 5 and 0, and the lengths 2, 3 and 1.
     *
     * @param lengthsOut receives the length of each run, in granules
     */
    static int find(byte[] packed, int granules, byte[] tagsOut, int[] lengthsOut) {
        int run = 0;
        int previous = packed[0] & TAG_MASK;
        int runStart = 0;
        int granule = 0;
        tagsOut[0] = (byte) previous;
        // Compare 16 granules at a time.
        for (; granule + TAGS_PER_LONG <= granules; granule += TAGS_PER_LONG) {
            long word = (long) LITTLE_ENDIAN_LONG.get(packed, granule / 2);
            // XOR each tag with its predecessor. A nibble of the result is non-zero exactly where a new run starts.
            // For example, after a tag 0, the tags 0 0 5 5 0 give 0 0 5 0 5.
            long predecessors = (word << TAG_BITS) | previous;
            long changed = word ^ predecessors;
            while (changed != 0) {
                int nibble = Long.numberOfTrailingZeros(changed) / TAG_BITS;
                int bitOffset = nibble * TAG_BITS;
                lengthsOut[run] = granule + nibble - runStart;
                run++;
                runStart = granule + nibble;
                tagsOut[run] = (byte) ((word >>> bitOffset) & TAG_MASK);
                changed &= ~((long) TAG_MASK << bitOffset);
            }
            // The last tag of this word precedes the first tag of the next word.
            previous = (int) (word >>> (Long.SIZE - TAG_BITS));
        }
        for (; granule < granules; granule++) {
            int tag = NibbleTags.get(packed, /* base= */ 0, granule);
            if (tag != previous) {
                lengthsOut[run] = granule - runStart;
                run++;
                runStart = granule;
                tagsOut[run] = (byte) tag;
                previous = tag;
            }
        }
        lengthsOut[run] = granules - runStart;
        return run + 1;
    }

    /**
     * Stores {@code tag} for the granules from {@code from} up to {@code to}, exclusive. Runs must be filled in
     * ascending order, because a run that ends in the middle of a byte clears the other half.
     */
    static void fill(byte[] packed, int from, int to, int tag) {
        int granule = from;
        if (granule % 2 != 0 && granule < to) {
            packed[granule / 2] = (byte) ((packed[granule / 2] & TAG_MASK) | (tag << TAG_BITS));
            granule++;
        }
        int end = to / 2;
        int tagInBothHalves = (tag << TAG_BITS) | tag;
        for (int at = granule / 2; at < end; at++) {
            packed[at] = (byte) tagInBothHalves;
        }
        if (to % 2 != 0 && granule < to) {
            packed[end] = (byte) tag;
        }
    }
}
