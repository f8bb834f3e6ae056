package dev.pagetwin.impl.arch.mte.store;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Compresses a page's memory tags with a run-length code. A page has a 4-bit tag for each granule, packed two to a
 * byte. A run is a sequence of granules with the same tag. Heap allocators put tag 0 between their blocks, so the code
 * makes runs of tag 0 cheap.
 *
 * <p>For example, the tags 0 0 0 5 5 0 0 0 form three runs, and take 21 bits:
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
 *
 * <p>These are the rules:
 *
 * <ul>
 *   <li>Lengths are in the {@link ExpGolomb} code, whose parameter {@code k} tunes it to short or long runs. The
 *       encoder picks the two values of {@code k} that give the shortest encoding.
 *   <li>A tag takes 4 bits, except after a run of a non-zero tag, where tag 0 is likely. There, tag 0 is a single 0
 *       bit, and any other tag is a 1 bit and then its 4 bits.
 *   <li>The end mark is a 1 bit, followed only by zeroes. The decoder can thus find the end without knowing the size.
 * </ul>
 *
 * <p>To encode, call {@link #measure}, and then {@link #write} or {@link #encodeAsLong}. Bits fill each byte from its
 * low end. Not thread-safe. Allocates nothing after construction.
 */
public class TagRuns {
    private static final int TAG_BITS = 4;
    private static final int TAG_MASK = (1 << TAG_BITS) - 1;
    private static final int PARAMETER_BITS = 3;
    private static final int PARAMETER_MASK = (1 << PARAMETER_BITS) - 1;
    private static final int HEADER_BITS = 2 * PARAMETER_BITS;
    private static final int END_MARK_BITS = 1;

    private static final VarHandle LITTLE_ENDIAN_LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private final int granules;
    private final ParameterChooser zeroRunChooser;
    private final ParameterChooser otherRunChooser;
    private final BitWriter writer = new BitWriter();

    private final byte[] inlineBytes = new byte[Long.BYTES];

    // The runs of the page that was last measured: their number, their tags, and their lengths in granules.
    private int runs;
    private final byte[] tags;
    private final int[] lengths;

    // The parameters that were chosen for that page: for the runs of tag 0, and for the other runs.
    private int zeroRunK;
    private int otherRunK;

    public TagRuns(int granules) {
        this.granules = granules;
        this.tags = new byte[granules];
        this.lengths = new int[granules];
        this.zeroRunChooser = new ParameterChooser(granules);
        this.otherRunChooser = new ParameterChooser(zeroRunChooser);
    }

    // ---- encode

    /**
     * Analyses a page's tags and returns the encoded size in bits. Call before {@link #write} or {@link #encodeAsLong}.
     */
    public int measure(byte[] packed) {
        runs = runsToEncode(PackedRuns.find(packed, granules, tags, lengths));
        zeroRunChooser.clear();
        otherRunChooser.clear();
        // The first run's tag is stored in full. Each round adds the length of run i, and the tag of the next run.
        int tagBits = TAG_BITS;
        for (int i = 0; i < runs - 1; i++) {
            if (tags[i] == 0) {
                zeroRunChooser.add(lengths[i]);
                tagBits += TAG_BITS;
            } else {
                otherRunChooser.add(lengths[i]);
                tagBits += tags[i + 1] == 0 ? 1 : 1 + TAG_BITS;
            }
        }
        zeroRunK = zeroRunChooser.cheapest();
        otherRunK = otherRunChooser.cheapest();
        int lengthBits = zeroRunChooser.totalBits(zeroRunK) + otherRunChooser.totalBits(otherRunK);
        return HEADER_BITS + tagBits + lengthBits + END_MARK_BITS;
    }

    /** A seeded bug overrides this method to lose runs. */
    protected int runsToEncode(int found) {
        return found;
    }

    /** Encodes the tags last passed to {@link #measure} into {@code out}, from byte {@code at}. Pads to whole bytes. */
    public void write(byte[] out, int at) {
        writer.startAt(at);
        writer.append(out, zeroRunK | (otherRunK << PARAMETER_BITS), HEADER_BITS);
        writer.append(out, tags[0], TAG_BITS);
        // Each round appends the length of the previous run, and then the tag of run i.
        for (int i = 1; i < runs; i++) {
            boolean followsTagZero = tags[i - 1] == 0;
            ExpGolomb.write(writer, out, lengths[i - 1], followsTagZero ? zeroRunK : otherRunK);
            if (followsTagZero) {
                writer.append(out, tags[i], TAG_BITS);
            } else if (tags[i] == 0) {
                writer.append(out, /* value= */ 0, /* width= */ 1);
            } else {
                writer.append(out, 1 | (tags[i] << 1), 1 + TAG_BITS);
            }
        }
        writer.append(out, /* value= */ 1, END_MARK_BITS);
        writer.finish(out);
    }

    /** Encodes the tags last passed to {@link #measure} as a long. They must fit in 64 bits. */
    public long encodeAsLong() {
        Arrays.fill(inlineBytes, (byte) 0);
        write(inlineBytes, 0);
        return (long) LITTLE_ENDIAN_LONG.get(inlineBytes, 0);
    }

    // ---- decode

    public void decode(long code, byte[] packedOut) {
        LITTLE_ENDIAN_LONG.set(inlineBytes, 0, code);
        decode(inlineBytes, 0, Long.BYTES, packedOut);
    }

    /** Decodes the encoding that starts at byte {@code at}. It has at most {@code size} bytes, padded with zeroes. */
    public void decode(byte[] code, int at, int size, byte[] packedOut) {
        int endMarkPosition = findEndMark(code, at, size);
        int position = at * Byte.SIZE;
        long header = readBits(code, position);
        int zeroK = (int) header & PARAMETER_MASK;
        int otherK = (int) (header >>> PARAMETER_BITS) & PARAMETER_MASK;
        int tag = (int) (header >>> HEADER_BITS) & TAG_MASK;
        position += HEADER_BITS + TAG_BITS;
        int granule = 0;
        while (position != endMarkPosition) {
            long bits = readBits(code, position);
            int k = tag == 0 ? zeroK : otherK;
            int runEnd = granule + ExpGolomb.firstLength(bits, k);
            PackedRuns.fill(packedOut, granule, runEnd, tag);
            granule = runEnd;
            int bitsUsed = ExpGolomb.sizeOfFirst(bits, k);
            int bitsAfterLength = (int) (bits >>> bitsUsed);
            if (tag == 0) {
                tag = bitsAfterLength & TAG_MASK;
                bitsUsed += TAG_BITS;
            } else if ((bitsAfterLength & 1) == 0) {
                tag = 0;
                bitsUsed += 1;
            } else {
                tag = (bitsAfterLength >>> 1) & TAG_MASK;
                bitsUsed += 1 + TAG_BITS;
            }
            position += bitsUsed;
        }
        // The last run has no length, and takes the rest of the page.
        PackedRuns.fill(packedOut, granule, granules, tag);
    }

    /** The position of the last set bit, which marks the end. */
    private static int findEndMark(byte[] code, int at, int size) {
        int last = at + size - 1;
        while (last > at && code[last] == 0) {
            last--;
        }
        return last * Byte.SIZE + ExpGolomb.highestSetBit(Byte.toUnsignedInt(code[last]));
    }

    /** The bits of the code from this bit position on, with the first one lowest. Reads up to eight bytes. */
    private static long readBits(byte[] code, int position) {
        int at = position / Byte.SIZE;
        int bitInByte = position % Byte.SIZE;
        if (at + Long.BYTES <= code.length) {
            return (long) LITTLE_ENDIAN_LONG.get(code, at) >>> bitInByte;
        }
        long window = 0;
        for (int i = code.length - 1; i >= at; i--) {
            window = (window << Byte.SIZE) | Byte.toUnsignedInt(code[i]);
        }
        return window >>> bitInByte;
    }
}
