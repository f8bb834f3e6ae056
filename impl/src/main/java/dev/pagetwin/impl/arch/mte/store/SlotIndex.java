package dev.pagetwin.impl.arch.mte.store;

import dev.pagetwin.impl.Threshold;
import dev.pagetwin.impl.Thresholds;
import java.util.Arrays;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A sparse map from a swap entry to a long. An absent key has the value 0. As in an XArray, 64 adjacent keys share a
 * node, an array of their values. So a value costs about 8 bytes if its node is full, and 540 bytes if it is alone in
 * its node.
 *
 * <p>With real thresholds, bits 58 to 63 of a key give the swap device, bits 6 to 57 the node's number on that
 * device, and bits 0 to 5 the position in the node.
 *
 * <p>Each device has a table with a reference and a bitmap for each node, together 12 bytes. The bitmap says which of
 * the node's keys are present, so most lookups of an absent key need not read the node.
 */
final class SlotIndex {

    private static final int DEVICE_SHIFT = 58;

    private static final int DEVICES = 1 << (Long.SIZE - DEVICE_SHIFT);
    private static final long OFFSET_MASK = (1L << DEVICE_SHIFT) - 1;

    private final Thresholds thresholds;
    private final int nodeShift;

    private @Nullable Table[] tables = new Table[DEVICES];

    private int size;
    private int nodeCount;

    /** The bitmaps and nodes of one swap device, by node number. A node without keys is null. */
    private static final class Table {
        private long[] present;
        private long[] @Nullable [] nodes;

        Table(int length) {
            present = new long[length];
            nodes = new long[length][];
        }

        void grow(int number) {
            int length = Integer.highestOneBit(number) << 1;
            present = Arrays.copyOf(present, length);
            nodes = Arrays.copyOf(nodes, length);
        }
    }

    SlotIndex(Thresholds thresholds) {
        this.thresholds = thresholds;
        nodeShift = thresholds.log2Of(Threshold.INDEX_NODE);
    }

    private int nodeNumber(long key) {
        return Math.toIntExact((key & OFFSET_MASK) >>> nodeShift);
    }

    private static int device(long key) {
        return (int) (key >>> DEVICE_SHIFT);
    }

    private int position(long key) {
        return (int) key & (1 << nodeShift) - 1;
    }

    private long bit(long key) {
        return 1L << position(key);
    }

    long get(long key) {
        Table table = tables[device(key)];
        int number = nodeNumber(key);
        if (table == null || number >= table.present.length || (table.present[number] & bit(key)) == 0) {
            return 0;
        }
        long[] node = table.nodes[number];
        return node == null ? 0 : node[position(key)];
    }

    /** Stores a non-zero value and returns the previous value, or 0 if the key was absent. */
    long put(long key, long value) {
        Table table = tableOrCreate(device(key));
        int number = nodeNumber(key);
        if (thresholds.reach(Threshold.INDEX_TABLE, number >= table.present.length)) {
            table.grow(number);
        }
        long[] node = table.nodes[number];
        if (node == null) {
            node = new long[1 << nodeShift];
            table.nodes[number] = node;
            thresholds.reach(Threshold.INDEX_NODE, /* isAbove= */ nodeCount > 0);
            nodeCount++;
        }
        table.present[number] |= bit(key);
        long old = node[position(key)];
        node[position(key)] = value;
        size += old == 0 ? 1 : 0;
        return old;
    }

    private Table tableOrCreate(int device) {
        Table table = tables[device];
        if (table == null) {
            table = new Table(thresholds.of(Threshold.INDEX_TABLE));
            tables[device] = table;
        }
        return table;
    }

    long remove(long key) {
        long old = get(key);
        if (old == 0) {
            return 0;
        }
        size--;
        Table table = tableOrCreate(device(key));
        int number = nodeNumber(key);
        long[] node = table.nodes[number];
        table.present[number] &= ~bit(key);
        if (table.present[number] == 0) {
            table.nodes[number] = null;
            nodeCount--;
        } else if (node != null) {
            node[position(key)] = 0;
        }
        return old;
    }

    void clear() {
        tables = new Table[DEVICES];
        size = 0;
        nodeCount = 0;
    }

    int nodes() {
        return nodeCount;
    }

    int size() {
        return size;
    }
}
