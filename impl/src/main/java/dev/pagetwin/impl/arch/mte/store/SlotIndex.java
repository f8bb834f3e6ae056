package dev.pagetwin.impl.arch.mte.store;

import java.util.Arrays;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A sparse map from swap entry to long, with default 0. As in an XArray, 64 adjacent keys share a node, so a value
 * costs from about 8 bytes in a full node to 540 alone.
 *
 * <p>The nodes of a swap device are in a table that grows by 12 bytes for 64 slots. A bitmap per node, updated with the
 * values, answers most misses without reading the node. {@code SlotIndexTest} compares this class with a plain map.
 */
final class SlotIndex {
    private static final int SHIFT = 6;
    private static final int MASK = (1 << SHIFT) - 1;

    /** A key is a swap type and a swap offset. */
    private static final int DEVICE_SHIFT = 58;

    private static final int DEVICES = 1 << Long.SIZE - DEVICE_SHIFT;
    private static final long PLACES = (1L << DEVICE_SHIFT) - 1;

    private static final int FEW = 16;

    private @Nullable Table[] tables = new Table[DEVICES];
    private int size;
    private int nodes;

    /** The nodes of one swap device, with their presence bitmaps. */
    private static final class Table {
        private long[] present = new long[FEW];
        private long[] @Nullable [] nodes = new long[FEW][];

        void grow(int number) {
            int length = Integer.highestOneBit(number) << 1;
            present = Arrays.copyOf(present, length);
            nodes = Arrays.copyOf(nodes, length);
        }
    }

    /** The number of a key's node within its swap device. */
    private static int number(long key) {
        return Math.toIntExact((key & PLACES) >>> SHIFT);
    }

    long get(long key) {

        Table table = tables[(int) (key >>> DEVICE_SHIFT)];
        int i = number(key);
        if (table == null || i >= table.present.length || (table.present[i] >>> key & 1) == 0) {
            return 0;
        }
        long[] node = table.nodes[i];
        return node == null ? 0 : node[(int) key & MASK];
    }

    /** The number of consecutive absent keys from {@code key}, within its node. */
    int absent(long key) {
        int number = number(key);
        Table table = tables[(int) (key >>> DEVICE_SHIFT)];
        if (table == null || number >= table.present.length) {
            return MASK + 1 - ((int) key & MASK);
        }
        long present = table.present[number] >>> key;
        return Math.min(MASK + 1 - ((int) key & MASK), Long.numberOfTrailingZeros(present));
    }

    /** Stores a non-zero value and returns the previous one. */
    long put(long key, long value) {
        Table table = table((int) (key >>> DEVICE_SHIFT));
        int i = number(key);
        if (i >= table.present.length) {
            table.grow(i);
        }
        long[] node = table.nodes[i];
        if (node == null) {
            node = new long[MASK + 1];
            table.nodes[i] = node;
            nodes++;
        }
        table.present[i] |= 1L << key;
        long old = node[(int) key & MASK];
        node[(int) key & MASK] = value;
        size += old == 0 ? 1 : 0;
        return old;
    }

    private Table table(int device) {
        Table table = tables[device];
        if (table == null) {
            table = new Table();
            tables[device] = table;
        }
        return table;
    }

    /** Removes a key and returns its previous value. */
    long remove(long key) {
        long old = get(key);
        if (old == 0) {
            return 0;
        }
        size--;
        Table table = table((int) (key >>> DEVICE_SHIFT));
        int i = number(key);
        long[] node = table.nodes[i];
        table.present[i] &= ~(1L << key);
        if (table.present[i] == 0) {
            table.nodes[i] = null;
            nodes--;
        } else if (node != null) {
            node[(int) key & MASK] = 0;
        }
        return old;
    }

    void clear() {
        tables = new Table[DEVICES];

        size = 0;
        nodes = 0;
    }

    /** The number of nodes that take up memory. */
    int nodes() {
        return nodes;
    }

    /** The number of keys present. */
    int size() {
        return size;
    }
}
