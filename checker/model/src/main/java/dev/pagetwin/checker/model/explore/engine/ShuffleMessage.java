package dev.pagetwin.checker.model.explore.engine;

/**
 * A batch of successor states, or a report, on its way to one {@link Slice}. "Shuffle" is Spark's word for this
 * exchange between all slices. The sequence number of a batch is the position of the first state that it was expanded
 * from.
 *
 * @param address the destination slice in the upper bits, the sequence number in the lower; messages must be processed
 *     in address order
 */
public record ShuffleMessage(long address, long[] words) {
    private static final int SEQUENCE_BITS = 52;

    /** The sequence number of the {@link SliceReport}, which follows all successors. */
    static final long REPORT_SEQUENCE_NUMBER = (1L << SEQUENCE_BITS) - 1;

    public static long address(int slice, long sequenceNumber) {
        return (long) slice << SEQUENCE_BITS | sequenceNumber;
    }

    public static int slice(long address) {
        return (int) (address >>> SEQUENCE_BITS);
    }

    static long sequenceNumber(long address) {
        return address & REPORT_SEQUENCE_NUMBER;
    }
}
