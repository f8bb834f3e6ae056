package dev.pagetwin.impl.page;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Snapshot;
import org.eclipse.collections.impl.map.mutable.primitive.IntIntHashMap;

/**
 * Each {@code struct page} packed into one long, so that an access costs at most one cache miss.
 *
 * <table>
 *   <caption>Bit layout</caption>
 *   <tr><th>bits</th><th>field</th></tr>
 *   <tr><td>0 to 7</td><td>flags</td></tr>
 *   <tr><td>8 to 11</td><td>the order of its folio</td></tr>
 *   <tr><td>12 to 14</td><td>folio lock owner</td></tr>
 *   <tr><td>15</td><td>{@code PageKsm}</td></tr>
 *   <tr><td>16 to 19</td><td>data</td></tr>
 *   <tr><td>20 to 27</td><td>{@code _refcount}; {@value #OVERFLOWED} means that it is in the overflow map</td></tr>
 *   <tr><td>28 to 35</td><td>{@code _mapcount}, likewise</td></tr>
 *   <tr><td>36 to 63</td><td>swap cache slot plus 1, or 0</td></tr>
 * </table>
 *
 * <p>A frame that was never used is 0. Only this class updates the overflow markers and maps; {@code FrameWordsTest}
 * compares all fields with plain integers.
 */
final class FrameWords {
    /** The highest slot that fits in the field. */
    static final int LAST_SLOT = (1 << 28) - 2;

    static final int REFERENCES = 20;
    static final int MAPPINGS = 28;
    static final long ONE_REFERENCE = 1L << REFERENCES;
    static final long ONE_MAPPING = 1L << MAPPINGS;
    static final long FLAGS = 0xff;
    static final long ORDER = 0xfL << 8;
    static final int LOCK_AT = 12;
    static final long LOCK = 7L << LOCK_AT;
    static final int DATA_AT = 16;
    static final long DATA = 0xfL << DATA_AT;
    static final long COUNTS = 0xffffL << REFERENCES;
    static final int SLOT_AT = 36;
    static final long SLOT = -1L << SLOT_AT;

    private static final int OVERFLOWED = 255;

    final long[] words;
    private final IntIntHashMap references = new IntIntHashMap();
    private final IntIntHashMap mappings = new IntIntHashMap();

    /** The number of frames in large folios. */
    private int large;

    FrameWords(int n) {
        words = new long[n];
    }

    int order(int i) {
        return (int) (words[i] >>> 8) & 15;
    }

    void setOrder(int i, int value) {
        large += (value == 0 ? 0 : 1) - (order(i) == 0 ? 0 : 1);
        words[i] = words[i] & ~ORDER | (long) value << 8;
    }

    /** Whether every frame has order 0. */
    boolean noneLarge() {
        return large == 0;
    }

    int lock(int i) {
        return (int) (words[i] >>> LOCK_AT) & 7;
    }

    void setLock(int i, int value) {
        words[i] = words[i] & ~LOCK | (long) value << LOCK_AT;
    }

    int data(int i) {
        return (int) (words[i] >>> DATA_AT) & 15;
    }

    void setData(int i, int value) {
        words[i] = words[i] & ~DATA | (long) value << DATA_AT & DATA;
    }

    /** The slot, or {@link Ids#NO_SLOT}. */
    int slot(int i) {
        return (int) (words[i] >>> SLOT_AT) - 1;
    }

    void setSlot(int i, int value) {
        words[i] = words[i] & ~SLOT | value + 1L << SLOT_AT;
    }

    boolean has(int i, int flag) {
        return (words[i] & flag) != 0;
    }

    void set(int i, int flag, boolean value) {
        words[i] = value ? words[i] | flag : words[i] & ~(long) flag;
    }

    // ---- counts

    private IntIntHashMap wide(int countShift) {
        return countShift == REFERENCES ? references : mappings;
    }

    int count(int i, int countShift) {
        int n = (int) (words[i] >>> countShift) & OVERFLOWED;
        return n == OVERFLOWED ? wide(countShift).get(i) : n;
    }

    void setCount(int i, int countShift, int value) {
        long others = words[i] & ~((long) OVERFLOWED << countShift);
        if (hasOverflowed(i, countShift)) {
            wide(countShift).removeKey(i);
        }
        if (value >= 0 && value < OVERFLOWED) {
            words[i] = others | (long) value << countShift;
        } else {
            words[i] = others | (long) OVERFLOWED << countShift;
            wide(countShift).put(i, value);
        }
    }

    /** Adds to a count and returns the new value. */
    int add(int i, int countShift, int more) {
        int n = (int) (words[i] >>> countShift) & OVERFLOWED;
        int sum = n + more;
        if (n == OVERFLOWED || sum < 0 || sum >= OVERFLOWED) {
            sum = count(i, countShift) + more;
            setCount(i, countShift, sum);
        } else {
            words[i] += (long) more << countShift;
        }
        return sum;
    }

    /** Whether both counts can be incremented without using the overflow maps. */
    static boolean countsFitInline(long word) {
        return (word >>> REFERENCES & OVERFLOWED) < OVERFLOWED - 1 && (word >>> MAPPINGS & OVERFLOWED) < OVERFLOWED - 1;
    }

    /** Clears all bits outside {@code kept}, which must exclude both counts. */
    void keep(int i, long kept) {
        if (!countsFitInline(words[i])) {
            setCount(i, REFERENCES, 0);
            setCount(i, MAPPINGS, 0);
        }
        large -= (words[i] & ~kept & ORDER) == 0 ? 0 : 1;
        words[i] &= kept;
    }

    // ---- snapshots: the packed words, then the overflow counts in PFN order

    void save(Snapshot.Writer out) {
        out.put(words);
        for (int i = 0; i < words.length && !(references.isEmpty() && mappings.isEmpty()); i++) {
            for (int countShift = REFERENCES; countShift <= MAPPINGS; countShift += MAPPINGS - REFERENCES) {
                if (hasOverflowed(i, countShift)) {
                    out.put(new long[] {wide(countShift).get(i)});
                }
            }
        }
    }

    void load(Snapshot.Reader in) {
        in.get(words);
        if (!references.isEmpty() || !mappings.isEmpty()) {
            references.clear();
            mappings.clear();
        }
        large = 0;
        long[] count = new long[1];
        for (int i = 0; i < words.length; i++) {
            large += order(i) == 0 ? 0 : 1;
            for (int countShift = REFERENCES; countShift <= MAPPINGS; countShift += MAPPINGS - REFERENCES) {
                if (hasOverflowed(i, countShift)) {
                    in.get(count);
                    wide(countShift).put(i, (int) count[0]);
                }
            }
        }
    }

    private boolean hasOverflowed(int i, int countShift) {
        return ((words[i] >>> countShift) & OVERFLOWED) == OVERFLOWED;
    }
}
