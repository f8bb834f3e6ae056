package dev.pagetwin.impl.arch.mte.store;

import dev.pagetwin.impl.Threshold;
import dev.pagetwin.impl.Thresholds;

/**
 * The keys whose tags {@link SpillingTagStore} has only in memory, oldest first. That is the order in which their tags
 * will spill to the file.
 *
 * <p>Each added key gets the next position, by which it can be removed again. A key that is removed from the middle
 * leaves a gap, so that the other keys keep their positions. The keys lie in a ring buffer whose size is a power of
 * two. When the buffer is full, {@link #add} closes the gaps and renumbers the keys from 0.
 */
final class SpillQueue {
    private static final long GAP = -1;

    private final Thresholds thresholds;

    private long[] keys;

    private long first;

    private long next;

    /** The number of keys, without the gaps. */
    private int size;

    SpillQueue(Thresholds thresholds) {
        this.thresholds = thresholds;
        keys = new long[thresholds.of(Threshold.SPILL_QUEUE)];
    }

    /** Appends a key and returns its position. If other keys must move to make room, updates {@code index}. */
    long add(long key, SlotIndex index) {
        if (next - first == keys.length) {
            compact(index);
        }
        keys[ringIndex(next)] = key;
        size++;
        return next++;
    }

    private int ringIndex(long position) {
        return (int) position & (keys.length - 1);
    }

    /** Closes the gaps, and updates the positions in the index. Doubles the buffer if it stays over half full. */
    private void compact(SlotIndex index) {
        boolean isOverHalfFull = thresholds.reach(Threshold.SPILL_QUEUE, size * 2 > keys.length);
        int capacity = isOverHalfFull ? keys.length * 2 : keys.length;
        long[] compacted = new long[capacity];
        int kept = 0;
        for (long position = first; position < next; position++) {
            long key = keys[ringIndex(position)];
            if (key != GAP) {
                index.put(key, RecordLocation.memoryOnly(kept));
                compacted[kept++] = key;
            }
        }
        keys = compacted;
        first = 0;
        next = kept;
    }

    void remove(long position) {
        keys[ringIndex(position)] = GAP;
        size--;
        // Skip the gaps at the front, so that "first" is the position of a key again.
        while (first < next && keys[ringIndex(first)] == GAP) {
            first++;
        }
    }

    long oldest() {
        return keys[ringIndex(first)];
    }

    int size() {
        return size;
    }

    void clear() {
        first = 0;
        next = 0;
        size = 0;
    }
}
