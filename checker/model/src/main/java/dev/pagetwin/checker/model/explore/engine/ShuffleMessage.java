package dev.pagetwin.checker.model.explore.engine;

/**
 * A shuffle message for one {@link Slice}.
 *
 * @param address the destination slice in the upper bits, the sequence number in the lower; messages must be processed
 *     in address order
 * @param words the message body
 */
public record ShuffleMessage(long address, long[] words) {
    private static final int PLACE_BITS = 52;

    /** The sequence number of the {@link SliceReport}, which follows all successors. */
    static final long LAST = (1L << PLACE_BITS) - 1;

    /** The address of a message for a slice, with its sequence number. */
    public static long address(int slice, long place) {
        return (long) slice << PLACE_BITS | place;
    }

    /** The destination slice of an address. */
    public static int slice(long address) {
        return (int) (address >>> PLACE_BITS);
    }

    static long place(long address) {
        return address & LAST;
    }
}
