package dev.pagetwin.checker.model.explore.engine;

/**
 * A direct-mapped cache of the state keys that a {@link Slice} has sent. A cached key is not sent again.
 *
 * <p>This loses no state. A task attempt that expands a slice at level d drops a key in two cases. First, the same
 * attempt already sent it: the key is then earlier in the same output, and only the first arrival counts. Second, an
 * attempt for the same slice sent or dropped it at a level e below d. The key is then a successor of the slice at level
 * e. Successors are deterministic, so every attempt at level e sent the key or dropped it for the same reasons,
 * whichever output the key's owner read. By induction on e, the owner has visited the key once level e + 1 is built,
 * and level d starts no earlier.
 *
 * <p>The cache is thus valid only if all its keys were sent at lower levels: not at the same level (that attempt may
 * have failed or lost its output), nor at a higher one (a lost level is being recomputed). {@link #fits} checks this. A
 * cache belongs to one search, one slice and one attempt at a time. Starting with an empty cache increases traffic but
 * does not change the result.
 */
public final class SentKeys {
    private static final int MIN_BITS = 4;
    private static final int MAX_WORDS = 1 << 28;
    private static final int PART_OF_MEMORY = 8;

    private final int slice;
    private final int width;
    private final int partitions;
    private final int mostBits;
    private int slotBits = MIN_BITS;
    private long[] slots;
    private long kept;
    private int highest = -1;

    SentKeys(int slice, int width, int partitions, int mostBits) {
        this.slice = slice;
        this.width = width;
        this.partitions = partitions;
        this.mostBits = Math.max(MIN_BITS, mostBits);
        this.slots = new long[(partitions << slotBits) * width];
    }

    /**
     * Log2 of the maximum slots per partition, chosen so that the caches of all slices fit in an eighth of the heap.
     */
    static int mostBits(int slices, int width, int partitions) {
        long words = Math.min(MAX_WORDS, Runtime.getRuntime().maxMemory() / 8 / PART_OF_MEMORY / slices);
        return 63 - Long.numberOfLeadingZeros(Math.max(1, words / width / partitions));
    }

    /** The slice whose successors it holds. */
    public int slice() {
        return slice;
    }

    /** Whether all cached keys were sent below the given search level. */
    public boolean fits(int level) {
        return highest < level;
    }

    /** Starts caching the keys that the slice sends at this level. */
    void begin(int number, int level) {
        if (number != slice || !fits(level)) {
            throw new IllegalStateException("sent by slice " + slice + " at level " + highest + ", used by slice "
                    + number + " at level " + level);
        }
        highest = level;
    }

    /** Removes the successors already sent, preserving order. */
    void dropFrom(Successors found) {
        int[] starts = found.starts();
        int from = 0;
        int left = 0;
        for (int p = 0; p + 1 < starts.length; p++) {
            int end = starts[p + 1];
            starts[p] = left;
            left = keep(found, p, from, end, left);
            from = end;
        }
        starts[starts.length - 1] = left;
        grow();
    }

    /** Compacts the uncached successors in [from, end) to index {@code to}; returns the new end. */
    private int keep(Successors found, int partition, int from, int end, int to) {
        int next =
                width == 1 ? keepSingle(found, partition, from, end, to) : keepDouble(found, partition, from, end, to);
        kept += next - to;
        return next;
    }

    private int keepSingle(Successors found, int partition, int from, int end, int to) {
        long[] keys = found.keys();
        long[] table = slots;
        int base = partition << slotBits;
        int mask = (1 << slotBits) - 1;
        int next = to;
        for (int i = from; i < end; i++) {
            long key = keys[i];
            int slot = base | (int) Hash.of(key) & mask;
            // Zero marks an empty slot, so a zero key is never dropped.
            if (table[slot] != key || key == 0) {
                table[slot] = key;
                move(found, i, next++);
            }
        }
        return next;
    }

    private int keepDouble(Successors found, int partition, int from, int end, int to) {
        long[] keys = found.keys();
        long[] table = slots;
        int base = partition << slotBits;
        int mask = (1 << slotBits) - 1;
        int next = to;
        for (int i = from; i < end; i++) {
            long hi = keys[2 * i];
            long lo = keys[2 * i + 1];
            int slot = 2 * (base | (int) Hash.of(hi, lo) & mask);
            if (table[slot] != hi || table[slot + 1] != lo || (hi | lo) == 0) {
                table[slot] = hi;
                table[slot + 1] = lo;
                move(found, i, next++);
            }
        }
        return next;
    }

    /** Moves a successor to another index. Its payload stays in place. */
    private void move(Successors found, int from, int to) {
        System.arraycopy(found.keys(), from * width, found.keys(), to * width, width);
        found.origins()[to] = found.origins()[from];
        if (found.offsets().length > 0) {
            found.offsets()[to] = found.offsets()[from];
        }
    }

    /** Grows the cache, up to its limit, once the number of keys sent reaches its capacity. */
    private void grow() {
        while (kept >= (long) partitions << slotBits && slotBits < mostBits) {
            long[] old = slots;
            int oldBits = slotBits++;
            slots = new long[(partitions << slotBits) * width];
            for (int i = 0; i < old.length / width; i++) {
                int low = (int) Hash.at(old, i * width, width) & (1 << slotBits) - 1;
                // Empty slots hash to slot 0. A real key that does so too is evicted.
                if (low != 0) {
                    int slot = i >>> oldBits << slotBits | low;
                    System.arraycopy(old, i * width, slots, slot * width, width);
                }
            }
        }
    }
}
