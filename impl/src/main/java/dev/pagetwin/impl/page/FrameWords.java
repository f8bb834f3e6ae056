package dev.pagetwin.impl.page;

import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.Threshold;
import dev.pagetwin.impl.Thresholds;
import org.eclipse.collections.impl.map.mutable.primitive.IntIntHashMap;

/**
 * Stores the {@code struct page} of every page frame. Each is packed into one long, its word, so that an access costs
 * at most one cache miss.
 *
 * <table>
 *   <caption>Bit layout</caption>
 *   <tr><th>bits</th><th>field</th></tr>
 *   <tr><td>0 to 7</td><td>flags, which {@link FrameWord} defines</td></tr>
 *   <tr><td>8 to 11</td><td>the order of its folio</td></tr>
 *   <tr><td>12 to 14</td><td>which kernel path, such as reclaim, holds the folio lock</td></tr>
 *   <tr><td>15</td><td>{@code PageKsm}</td></tr>
 *   <tr><td>16 to 19</td><td>data: a value that stands for the page's whole content</td></tr>
 *   <tr><td>20 to 27</td><td>{@code _refcount}, or {@link #overflowed} if it does not fit</td></tr>
 *   <tr><td>28 to 35</td><td>{@code _mapcount}, likewise</td></tr>
 *   <tr><td>36 to 63</td><td>swap cache slot plus 1, or 0</td></tr>
 * </table>
 *
 * <p>A count that does not fit in its field is kept in an overflow map, which only this class updates. The word of a
 * frame that was never used is 0.
 */
final class FrameWords {
    /** The highest slot that fits in the field. */
    static final int LAST_SLOT = (1 << 28) - 2;

    /** The methods for counts take this constant or {@link #MAPCOUNT_SHIFT} as {@code countShift}. */
    static final int REFCOUNT_SHIFT = 20;

    static final int MAPCOUNT_SHIFT = 28;
    static final long ONE_REFERENCE = 1L << REFCOUNT_SHIFT;
    static final long ONE_MAPPING = 1L << MAPCOUNT_SHIFT;

    static final long FLAGS = 0xff;
    static final int ORDER_SHIFT = 8;
    static final long ORDER = 0xfL << ORDER_SHIFT;
    static final int LOCK_SHIFT = 12;
    static final long LOCK = 7L << LOCK_SHIFT;
    static final int DATA_SHIFT = 16;
    static final long DATA = 0xfL << DATA_SHIFT;
    static final long COUNTS = 0xffffL << REFCOUNT_SHIFT;
    static final int SLOT_SHIFT = 36;
    static final long SLOT = -1L << SLOT_SHIFT;

    private static final int COUNT_MASK = 0xff;

    private static final int[] COUNT_SHIFTS = {REFCOUNT_SHIFT, MAPCOUNT_SHIFT};

    final long[] words;

    /** While these bits of a word are clear, both counts are in the lower half of what their fields can hold. */
    final long highCounts;

    private final Thresholds thresholds;

    /** The highest value of a count's field. It means that the real count is in an overflow map. */
    private final int overflowed;

    /** The refcounts, by PFN, that do not fit in their field: negative, or at least {@link #overflowed}. */
    private final IntIntHashMap overflowedRefcounts = new IntIntHashMap();

    private final IntIntHashMap overflowedMapcounts = new IntIntHashMap();

    private int largeFrames;

    FrameWords(int frameCount, Thresholds thresholds) {
        this.thresholds = thresholds;
        overflowed = thresholds.of(Threshold.PAGE_COUNT);
        long highBits = COUNT_MASK & ~(overflowed >> 1);
        highCounts = highBits << REFCOUNT_SHIFT | highBits << MAPCOUNT_SHIFT;
        words = new long[frameCount];
    }

    int order(int pfn) {
        return (int) ((words[pfn] & ORDER) >>> ORDER_SHIFT);
    }

    void setOrder(int pfn, int value) {
        boolean wasLarge = order(pfn) != 0;
        boolean becomesLarge = value != 0;
        if (wasLarge != becomesLarge) {
            largeFrames += becomesLarge ? 1 : -1;
        }
        words[pfn] = (words[pfn] & ~ORDER) | ((long) value << ORDER_SHIFT);
    }

    boolean noneLarge() {
        return largeFrames == 0;
    }

    int lock(int pfn) {
        return (int) ((words[pfn] & LOCK) >>> LOCK_SHIFT);
    }

    void setLock(int pfn, int value) {
        words[pfn] = (words[pfn] & ~LOCK) | ((long) value << LOCK_SHIFT);
    }

    int data(int pfn) {
        return (int) ((words[pfn] & DATA) >>> DATA_SHIFT);
    }

    void setData(int pfn, int value) {
        words[pfn] = (words[pfn] & ~DATA) | (((long) value << DATA_SHIFT) & DATA);
    }

    int slot(int pfn) {
        // The field holds the slot plus 1, so an empty field gives -1, which is NO_SLOT.
        return (int) (words[pfn] >>> SLOT_SHIFT) - 1;
    }

    void setSlot(int pfn, int value) {
        words[pfn] = (words[pfn] & ~SLOT) | ((value + 1L) << SLOT_SHIFT);
    }

    boolean has(int pfn, int flag) {
        return (words[pfn] & flag) != 0;
    }

    void set(int pfn, int flag, boolean value) {
        words[pfn] = value ? words[pfn] | flag : words[pfn] & ~(long) flag;
    }

    // ---- counts

    private IntIntHashMap overflowMap(int countShift) {
        return countShift == REFCOUNT_SHIFT ? overflowedRefcounts : overflowedMapcounts;
    }

    private static int countField(long word, int countShift) {
        return (int) (word >>> countShift) & COUNT_MASK;
    }

    int count(int pfn, int countShift) {
        int field = countField(words[pfn], countShift);
        return field == overflowed ? overflowMap(countShift).get(pfn) : field;
    }

    void setCount(int pfn, int countShift, int value) {
        long otherFields = words[pfn] & ~((long) COUNT_MASK << countShift);
        if (hasOverflowed(pfn, countShift)) {
            overflowMap(countShift).removeKey(pfn);
            thresholds.reach(Threshold.PAGE_COUNT, /* isAbove= */ value >= overflowed);
        }
        if (value >= 0 && value < overflowed) {
            words[pfn] = otherFields | (long) value << countShift;
        } else {
            words[pfn] = otherFields | (long) overflowed << countShift;
            overflowMap(countShift).put(pfn, value);
        }
    }

    int addToCount(int pfn, int countShift, int delta) {
        int field = countField(words[pfn], countShift);
        int sum = field + delta;
        boolean sumFitsInField = sum >= 0 && sum < overflowed;
        if (field == overflowed || !sumFitsInField) {
            sum = count(pfn, countShift) + delta;
            setCount(pfn, countShift, sum);
        } else {
            words[pfn] += (long) delta << countShift;
        }
        return sum;
    }

    /** Whether both counts can be incremented without using the overflow maps. */
    boolean canIncrementCounts(long word) {
        return countField(word, REFCOUNT_SHIFT) < overflowed - 1 && countField(word, MAPCOUNT_SHIFT) < overflowed - 1;
    }

    /** Clears all bits outside {@code kept}, which must exclude both counts. */
    void keepOnly(int pfn, long kept) {
        if (!canIncrementCounts(words[pfn])) {
            // A count may be in an overflow map. Setting it to 0 removes it from there.
            setCount(pfn, REFCOUNT_SHIFT, 0);
            setCount(pfn, MAPCOUNT_SHIFT, 0);
        }
        boolean clearsOrder = (words[pfn] & ~kept & ORDER) != 0;
        if (clearsOrder) {
            largeFrames--;
        }
        words[pfn] &= kept;
    }

    // ---- snapshots: the packed words, then the overflow counts in PFN order

    void save(Snapshot.Writer out) {
        out.put(words);
        if (overflowedRefcounts.isEmpty() && overflowedMapcounts.isEmpty()) {
            return;
        }
        for (int pfn = 0; pfn < words.length; pfn++) {
            for (int countShift : COUNT_SHIFTS) {
                if (hasOverflowed(pfn, countShift)) {
                    out.put(new long[] {overflowMap(countShift).get(pfn)});
                }
            }
        }
    }

    void load(Snapshot.Reader in) {
        in.get(words);
        if (!overflowedRefcounts.isEmpty() || !overflowedMapcounts.isEmpty()) {
            overflowedRefcounts.clear();
            overflowedMapcounts.clear();
        }
        largeFrames = 0;
        long[] count = new long[1];
        for (int pfn = 0; pfn < words.length; pfn++) {
            if (order(pfn) != 0) {
                largeFrames++;
            }
            for (int countShift : COUNT_SHIFTS) {
                if (hasOverflowed(pfn, countShift)) {
                    in.get(count);
                    overflowMap(countShift).put(pfn, (int) count[0]);
                }
            }
        }
    }

    private boolean hasOverflowed(int pfn, int countShift) {
        return countField(words[pfn], countShift) == overflowed;
    }
}
