package dev.pagetwin.impl.arch.mte.store;

import dev.pagetwin.impl.page.NibbleTags;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Compresses a page's tags with a run-length code. A <em>run</em> is a sequence of granules with the same tag. Heap
 * allocators put tag 0 between their blocks, so the code makes runs of tag 0 cheap. To encode, call {@link #measure},
 * and then {@link #write} or {@link #inline}. Not thread-safe. Allocates nothing after construction.
 *
 * <p>A <em>granule</em> is the 16 bytes of memory that share a 4-bit tag. The input is <em>packed</em>: two tags to a
 * byte, with the even granule in the low half.
 *
 * <p>Bits are numbered from the low end of the first byte. An encoding consists of:
 *
 * <ol>
 *   <li>A header with two parameters of 3 bits each: one for the lengths of runs of tag 0, and one for the lengths of
 *       other runs. The encoder picks the values that give the shortest encoding.
 *   <li>For each run, its tag. The first run stores its tag in 4 bits, and so does a run that follows a run of tag 0.
 *       After a run of a non-zero tag, tag 0 is likely. There, tag 0 is written as a single 0 bit, and a non-zero tag
 *       as a 1 bit and then the 4 bits of the tag.
 *   <li>After the tag of each run but the last, its length. The last run is what is left of the page.
 *   <li>The end mark: a 1 bit, followed only by zeroes. The decoder can thus find the end without knowing the size.
 * </ol>
 *
 * <p>So a page with one run takes 6 + 4 + 1 = 11 bits.
 *
 * <p>A length is an Exp-Golomb code with the header's parameter {@code k}. A small {@code k} suits short runs, and a
 * large {@code k} long runs. Let {@code value = length - 1 + 2^k}, and let {@code topBit} be the position of its
 * highest set bit. The code has three parts: {@code topBit - k} zeroes, a 1 bit, and the low {@code topBit} bits of the
 * value, lowest first. For example, length 5 with {@code k = 0} has the value 101 in binary, so {@code topBit} is 2.
 * The three parts are then 00, 1 and 10.
 *
 * <p>As a whole example, the tags 0 0 0 5 5 0 0 0 of a page with eight granules form three runs, and take 21 bits:
 *
 * <pre>
 * 6 bits   the header: k = 0 for runs of tag 0, and k = 1 for other runs
 * 4 bits   the first tag, 0
 * 3 bits   its length, 3
 * 4 bits   the tag 5, in full because it follows tag 0
 * 2 bits   its length, 2
 * 1 bit    the tag 0, as a single 0 bit. The last run has no length
 * 1 bit    the end mark
 * </pre>
 */
public class TagRuns {
    private static final int TAG_BITS = 4;
    private static final int TAG_MASK = (1 << TAG_BITS) - 1;
    private static final int TAGS_PER_LONG = Long.SIZE / TAG_BITS;
    private static final int PARAMETER_BITS = 3;

    /** The number of values that a header parameter can have. */
    private static final int PARAMETER_VALUES = 1 << PARAMETER_BITS;

    private static final int HEADER_BITS = 2 * PARAMETER_BITS;

    /** The width of one of the counters that share a long; see {@link #lengthBitsTable}. */
    private static final int LANE_BITS = 16;

    private static final int LANES_PER_LONG = Long.SIZE / LANE_BITS;

    /** Reads and writes eight bytes of an array as one little-endian long. */
    private static final VarHandle LITTLE_ENDIAN_LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private final int granules;

    /** The tag of each run that {@link #measure} has found. */
    private final byte[] tags;

    /** The length of each run, in granules. */
    private final int[] lengths;

    /**
     * The size in bits of a length's code, for each length and each of the 8 values of the parameter {@code k}.
     * {@link #measure} adds up these sizes for every {@code k}, to pick the best. For speed, four sizes share a long,
     * each in a <em>lane</em> of 16 bits, so that one addition updates four totals. For example,
     * {@code lengthBitsTable[0][5]} has the sizes of length 5 for k = 0 to 3, and {@code lengthBitsTable[1][5]} has
     * them for k = 4 to 7.
     */
    private final long[][] lengthBitsTable;

    /** The bits needed for the lengths of all runs of tag 0: one total for each {@code k}, in lanes as in the table. */
    private final long[] zeroRunBits = new long[2];

    /** The same totals for the runs of non-zero tags. */
    private final long[] otherRunBits = new long[2];

    /** Scratch space for an encoding that fits in a long. */
    private final byte[] inlineBytes = new byte[Long.BYTES];

    /** The number of runs. */
    private int runs;

    /** The Exp-Golomb parameter that {@link #measure} has chosen for the lengths of runs of tag 0. */
    private int zeroParameter;

    /** The parameter for the lengths of the other runs. */
    private int otherParameter;

    /** The bits that were appended, but do not fill a byte yet. */
    private long pendingBits;

    private int pendingBitCount;

    /** The index of the next output byte. */
    private int writeAt;

    /** A codec for pages with this number of granules. */
    public TagRuns(int granules) {
        this.granules = granules;
        this.tags = new byte[granules];
        this.lengths = new int[granules];
        this.lengthBitsTable = new long[2][granules + 1];
        for (int length = 1; length <= granules; length++) {
            for (int k = 0; k < PARAMETER_VALUES; k++) {
                lengthBitsTable[k / LANES_PER_LONG][length] |= (long) lengthBits(length, k) << laneShift(k);
            }
        }
    }

    /** The bit position, within its long, of the lane of parameter {@code k}. */
    private static int laneShift(int k) {
        return (k % LANES_PER_LONG) * LANE_BITS;
    }

    private static int highestSetBit(int value) {
        return Integer.SIZE - 1 - Integer.numberOfLeadingZeros(value);
    }

    private static int lowBits(int value, int width) {
        return value & ((1 << width) - 1);
    }

    /** The size of a length's code under parameter {@code k}. */
    private static int lengthBits(int length, int k) {
        int topBit = highestSetBit(length - 1 + (1 << k));
        // There are topBit - k zeroes, a 1 bit, and topBit low bits.
        return 2 * topBit - k + 1;
    }

    // ---- encode

    /** Analyses a page's tags and returns the encoded size in bits. Call before {@link #write} or {@link #inline}. */
    public int measure(byte[] packed) {
        findRuns(packed);
        runs = kept(runs);
        Arrays.fill(zeroRunBits, 0);
        Arrays.fill(otherRunBits, 0);
        // The first run's tag is stored in full. The loop leaves out the last run, whose length is not stored.
        int tagBits = TAG_BITS;
        for (int i = 0; i < runs - 1; i++) {
            long[] sums = tags[i] == 0 ? zeroRunBits : otherRunBits;
            sums[0] += lengthBitsTable[0][lengths[i]];
            sums[1] += lengthBitsTable[1][lengths[i]];
            // The size of the next run's tag depends on this run's tag.
            if (tags[i] == 0) {
                tagBits += TAG_BITS;
            } else {
                tagBits += tags[i + 1] == 0 ? 1 : 1 + TAG_BITS;
            }
        }
        zeroParameter = cheapestParameter(zeroRunBits);
        otherParameter = cheapestParameter(otherRunBits);
        int lengthBits = totalInLane(zeroRunBits, zeroParameter) + totalInLane(otherRunBits, otherParameter);
        int endMarkBits = 1;
        return HEADER_BITS + tagBits + lengthBits + endMarkBits;
    }

    /**
     * How many of the runs that were found are encoded: all of them. A test overrides this method to lose runs, as a
     * deliberate bug that the checker must find.
     */
    protected int kept(int found) {
        return found;
    }

    /** The parameter with the smallest sum. */
    private static int cheapestParameter(long[] sums) {
        int best = 0;
        for (int k = 1; k < PARAMETER_VALUES; k++) {
            if (totalInLane(sums, k) < totalInLane(sums, best)) {
                best = k;
            }
        }
        return best;
    }

    /** Extracts the total for parameter {@code k} from its lane. */
    private static int totalInLane(long[] sums, int k) {
        return (int) (sums[k / LANES_PER_LONG] >>> laneShift(k)) & ((1 << LANE_BITS) - 1);
    }

    /**
     * Fills {@link #tags}, {@link #lengths} and {@link #runs}. Compares 16 granules at a time, and the last few one by
     * one.
     */
    private void findRuns(byte[] packed) {
        runs = 0;
        int previous = packed[0] & TAG_MASK;
        int runStart = 0;
        int granule = 0;
        tags[0] = (byte) previous;
        for (; granule + TAGS_PER_LONG <= granules; granule += TAGS_PER_LONG) {
            long word = (long) LITTLE_ENDIAN_LONG.get(packed, granule / 2);
            // XOR each tag with its predecessor. A nibble of the result is non-zero exactly where a new run starts.
            // For example, after a tag 0, the tags 0 0 5 5 0 give 0 0 5 0 5.
            long predecessors = (word << TAG_BITS) | previous;
            long changed = word ^ predecessors;
            while (changed != 0) {
                // Find the lowest nibble that is not 0.
                int nibble = Long.numberOfTrailingZeros(changed) / TAG_BITS;
                int bitOffset = nibble * TAG_BITS;
                int newTag = (int) (word >>> bitOffset) & TAG_MASK;
                runStart = startNextRun(runStart, granule + nibble, newTag);
                // Clear that nibble.
                changed &= ~((long) TAG_MASK << bitOffset);
            }
            // The last tag of this word precedes the first tag of the next word.
            previous = (int) (word >>> (Long.SIZE - TAG_BITS));
        }
        for (; granule < granules; granule++) {
            int tag = NibbleTags.get(packed, /* base= */ 0, granule);
            if (tag != previous) {
                runStart = startNextRun(runStart, granule, tag);
                previous = tag;
            }
        }
        lengths[runs++] = granules - runStart;
    }

    /**
     * Ends the run that began at {@code runStart}, and starts a new run with this tag at granule {@code at}. Returns
     * {@code at}.
     */
    private int startNextRun(int runStart, int at, int tag) {
        lengths[runs++] = at - runStart;
        tags[runs] = (byte) tag;
        return at;
    }

    /** Encodes the tags last passed to {@link #measure} into {@code out}, from byte {@code at}. Pads to whole bytes. */
    public void write(byte[] out, int at) {
        pendingBits = 0;
        pendingBitCount = 0;
        writeAt = at;
        append(out, zeroParameter | (otherParameter << PARAMETER_BITS), HEADER_BITS);
        append(out, tags[0], TAG_BITS);
        // Each round appends the length of the previous run, and then the tag of run i.
        for (int i = 1; i < runs; i++) {
            boolean followsTagZero = tags[i - 1] == 0;
            appendLength(out, lengths[i - 1], followsTagZero ? zeroParameter : otherParameter);
            if (followsTagZero) {
                append(out, tags[i], TAG_BITS);
            } else if (tags[i] == 0) {
                append(out, /* value= */ 0, /* width= */ 1);
            } else {
                // A 1 bit, and then the tag.
                append(out, 1 | (tags[i] << 1), 1 + TAG_BITS);
            }
        }
        // The end mark.
        append(out, /* value= */ 1, /* width= */ 1);
        // Write out the last, incomplete byte.
        for (; pendingBitCount > 0; pendingBitCount -= Byte.SIZE) {
            out[writeAt++] = (byte) pendingBits;
            pendingBits >>>= Byte.SIZE;
        }
    }

    /** Appends the Exp-Golomb code of a length, as the class comment defines it. */
    private void appendLength(byte[] out, int length, int k) {
        int value = length - 1 + (1 << k);
        int topBit = highestSetBit(value);
        int zeroes = topBit - k;
        // Bits go out from the low end, so shifting left puts bits in front: first the 1 bit, and then the zeroes.
        int afterZeroes = 1 | (lowBits(value, topBit) << 1);
        append(out, afterZeroes << zeroes, zeroes + 1 + topBit);
    }

    /** Appends the low {@code width} bits of the value, and writes each byte that is complete. */
    private void append(byte[] out, int value, int width) {
        pendingBits |= (long) value << pendingBitCount;
        pendingBitCount += width;
        while (pendingBitCount >= Byte.SIZE) {
            out[writeAt++] = (byte) pendingBits;
            pendingBits >>>= Byte.SIZE;
            pendingBitCount -= Byte.SIZE;
        }
    }

    /** Encodes the tags last passed to {@link #measure} as a long. They must fit in 64 bits. */
    public long inline() {
        Arrays.fill(inlineBytes, (byte) 0);
        write(inlineBytes, 0);
        return (long) LITTLE_ENDIAN_LONG.get(inlineBytes, 0);
    }

    // ---- decode

    /** Decodes the result of {@link #inline}. */
    public void decode(long code, byte[] packedOut) {
        LITTLE_ENDIAN_LONG.set(inlineBytes, 0, code);
        decode(inlineBytes, 0, Long.BYTES, packedOut);
    }

    /** Decodes the encoding that starts at byte {@code at}. It has at most {@code size} bytes, padded with zeroes. */
    public void decode(byte[] code, int at, int size, byte[] packedOut) {
        int endMarkPosition = findEndMark(code, at, size);
        int position = at * Byte.SIZE;
        // The window holds the next bits of the encoding, with the first one lowest.
        long window = readBits(code, position);
        int zeroK = lowBits((int) window, PARAMETER_BITS);
        int otherK = lowBits((int) (window >>> PARAMETER_BITS), PARAMETER_BITS);
        int tag = (int) (window >>> HEADER_BITS) & TAG_MASK;
        position += HEADER_BITS + TAG_BITS;
        int granule = 0;
        while (position != endMarkPosition) {
            // Decode the current run's length, by reversing appendLength(), and give its granules the tag.
            window = readBits(code, position);
            int zeroes = Long.numberOfTrailingZeros(window);
            int k = tag == 0 ? zeroK : otherK;
            int topBit = k + zeroes;
            int afterOneBit = (int) (window >>> (zeroes + 1));
            int value = (1 << topBit) | lowBits(afterOneBit, topBit);
            int length = value + 1 - (1 << k);
            int runEnd = granule + length;
            fillRun(packedOut, granule, runEnd, tag);
            granule = runEnd;
            // Decode the tag of the next run.
            int bitsUsed = zeroes + 1 + topBit;
            int bitsAfterLength = (int) (window >>> bitsUsed);
            if (tag == 0) {
                // After a run of tag 0, the tag is stored in full.
                tag = bitsAfterLength & TAG_MASK;
                bitsUsed += TAG_BITS;
            } else if ((bitsAfterLength & 1) == 0) {
                // A single 0 bit stands for tag 0.
                tag = 0;
                bitsUsed += 1;
            } else {
                // A 1 bit, and then the tag.
                tag = (bitsAfterLength >>> 1) & TAG_MASK;
                bitsUsed += 1 + TAG_BITS;
            }
            position += bitsUsed;
        }
        // The last run has no length, and takes the rest of the page.
        fillRun(packedOut, granule, granules, tag);
    }

    /** The position of the last set bit, which marks the end. */
    private static int findEndMark(byte[] code, int at, int size) {
        int last = at + size - 1;
        while (last > at && code[last] == 0) {
            last--;
        }
        return last * Byte.SIZE + highestSetBit(Byte.toUnsignedInt(code[last]));
    }

    /** Reads the eight bytes that start with the byte of this bit position, and drops the bits before the position. */
    private static long readBits(byte[] code, int position) {
        int at = position / Byte.SIZE;
        int bitInByte = position % Byte.SIZE;
        if (at + Long.BYTES <= code.length) {
            return (long) LITTLE_ENDIAN_LONG.get(code, at) >>> bitInByte;
        }
        // Fewer than eight bytes remain, so read them one by one.
        long window = 0;
        for (int i = code.length - 1; i >= at; i--) {
            window = (window << Byte.SIZE) | Byte.toUnsignedInt(code[i]);
        }
        return window >>> bitInByte;
    }

    /**
     * Stores {@code tag} for the granules from {@code from} up to {@code to}, exclusive. Runs must be filled in
     * ascending order, because a run that ends in the middle of a byte clears the other half.
     */
    private static void fillRun(byte[] packed, int from, int to, int tag) {
        int granule = from;
        if (granule % 2 != 0 && granule < to) {
            // The run starts in the high half of a byte.
            packed[granule / 2] = (byte) ((packed[granule / 2] & TAG_MASK) | (tag << TAG_BITS));
            granule++;
        }
        int end = to / 2;
        int tagInBothHalves = (tag << TAG_BITS) | tag;
        for (int at = granule / 2; at < end; at++) {
            packed[at] = (byte) tagInBothHalves;
        }
        if (to % 2 != 0 && granule < to) {
            // The run ends in the low half of a byte.
            packed[end] = (byte) tag;
        }
    }
}
