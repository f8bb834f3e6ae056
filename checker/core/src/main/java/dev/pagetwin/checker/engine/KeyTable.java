package dev.pagetwin.checker.engine;

import java.util.Arrays;

/**
 * A hash set of keys of one or two words: open addressing, linear probing, load factor at most 0.5. Zero marks an empty
 * slot, so the zero key is tracked separately. The slot is the hash scaled to the capacity, which lets the table grow
 * by a third or a half instead of doubling.
 */
final class KeyTable {
    /** Maximum number of keys per insert. */
    static final int BATCH = 256;

    private static final int MIN = 1024;
    private static final int MAX_WORDS = Integer.MAX_VALUE - 8;

    private final int width;
    private long[] slots;
    private int capacity;
    private int size;
    private boolean zero;

    KeyTable(int width) {
        this.width = width;
        this.capacity = MIN;
        this.slots = new long[MIN * width];
    }

    int size() {
        return size;
    }

    long bytes() {
        return 8L * slots.length;
    }

    /** Whether {@code more} keys fit without exceeding a load factor of 0.5. */
    boolean hasRoom(int more) {
        return 2L * (size + more) <= capacity;
    }

    /** The size in bytes after the next {@link #grow()}. */
    long grownBytes() {
        return 8L * width * grown(capacity);
    }

    /** The next capacity: 2^k, 3*2^(k-1), 2^(k+1), and so on. */
    private static long grown(int capacity) {
        return Integer.bitCount(capacity) == 1 ? capacity + capacity / 2L : capacity / 3L * 4;
    }

    void grow() {
        resize(grown(capacity));
    }

    /** Empties the table and shrinks it to {@code mostBytes}, but not below the minimum capacity. */
    void clear(long mostBytes) {
        long want = MIN;
        while (8 * width * grown((int) want) <= Math.min(mostBytes, bytes())) {
            want = grown((int) want);
        }
        if (want == capacity) {
            Arrays.fill(slots, 0);
        } else {
            capacity = (int) want;
            slots = new long[capacity * width];
        }
        size = 0;
        zero = false;
    }

    private void resize(long wanted) {
        if (wanted * width > MAX_WORDS) {
            throw new IllegalStateException("a partition has too many states for one table: use more partitions");
        }
        long[] old = slots;
        capacity = (int) wanted;
        slots = new long[capacity * width];
        for (int i = 0; i < old.length; i += width) {
            if (width == 1) {
                if (old[i] != 0) {
                    slots[free(Hash.of(old[i]))] = old[i];
                }
            } else if ((old[i] | old[i + 1]) != 0) {
                int at = free(Hash.of(old[i], old[i + 1]));
                slots[at] = old[i];
                slots[at + 1] = old[i + 1];
            }
        }
    }

    /** The offset of the first free slot for this hash. */
    private int free(long hash) {
        int slot = slot(hash, capacity);
        while (width == 1 ? slots[slot] != 0 : (slots[2 * slot] | slots[2 * slot + 1]) != 0) {
            slot = slot + 1 == capacity ? 0 : slot + 1;
        }
        return slot * width;
    }

    private static int slot(long hash, long capacity) {
        return (int) ((hash & 0xFFFFFFFFL) * capacity >>> 32);
    }

    /**
     * Inserts keys. The caller must ensure that they fit.
     *
     * @param fresh receives the indices of the new keys
     * @return the number of new keys
     */
    int insert(long[] keys, int from, int to, int[] fresh) {
        return width == 1 ? insertSingle(keys, from, to, fresh) : insertDouble(keys, from, to, fresh);
    }

    private int insertSingle(long[] keys, int from, int to, int[] fresh) {
        long[] table = slots;
        int most = capacity;
        int n = 0;
        for (int i = from; i < to; i++) {
            long key = keys[i];
            int at = slot(Hash.of(key), most);
            long there = table[at];
            while (there != key && there != 0) {
                at = at + 1 == most ? 0 : at + 1;
                there = table[at];
            }
            if (there == 0 && (key != 0 || takeZero())) {
                table[at] = key;
                fresh[n++] = i;
            }
        }
        size += n;
        return n;
    }

    private int insertDouble(long[] keys, int from, int to, int[] fresh) {
        long[] table = slots;
        int most = capacity;
        int n = 0;
        for (int i = from; i < to; i++) {
            long hi = keys[2 * i];
            long lo = keys[2 * i + 1];
            int at = slot(Hash.of(hi, lo), most);
            while ((table[2 * at] != hi || table[2 * at + 1] != lo) && (table[2 * at] | table[2 * at + 1]) != 0) {
                at = at + 1 == most ? 0 : at + 1;
            }
            if ((table[2 * at] | table[2 * at + 1]) == 0 && ((hi | lo) != 0 || takeZero())) {
                table[2 * at] = hi;
                table[2 * at + 1] = lo;
                fresh[n++] = i;
            }
        }
        size += n;
        return n;
    }

    private boolean takeZero() {
        boolean first = !zero;
        zero = true;
        return first;
    }

    /** All keys, in no order. */
    long[] keys() {
        long[] all = new long[size * width];
        int n = zero ? width : 0;
        for (int i = 0; i < slots.length; i += width) {
            if (slots[i] != 0 || width == 2 && slots[i + 1] != 0) {
                System.arraycopy(slots, i, all, n, width);
                n += width;
            }
        }
        return all;
    }
}
