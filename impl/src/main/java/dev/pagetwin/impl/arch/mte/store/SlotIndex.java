package dev.pagetwin.impl.arch.mte.store;

import java.util.Arrays;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.eclipse.collections.impl.map.mutable.primitive.LongObjectHashMap;

/**
 * A sparse map from swap entry to long, with default 0. As in an XArray, 64 adjacent keys share a node, so a value
 * costs from about 8 bytes in a full node to 540 alone.
 *
 * <p>Nodes for low offsets are in a growable table, the rest in a hash map. A bitmap per node, updated with the values,
 * answers most misses without reading the node. {@code SlotIndexTest} compares this class with a plain map.
 */
final class SlotIndex {
    private static final int SHIFT = 6;
    private static final int MASK = (1 << SHIFT) - 1;

    /** A key is a swap type and a swap offset. */
    private static final int DEVICE_SHIFT = 58;

    private static final int DEVICES = 1 << Long.SIZE - DEVICE_SHIFT;
    private static final long PLACES = (1L << DEVICE_SHIFT) - 1;

    /** The maximum number of directly indexed nodes per swap device. */
    private static final long DIRECT = 1 << 17;

    private static final int FEW = 16;

    private @Nullable Table[] tables = new Table[DEVICES];
    private final LongObjectHashMap<Node> others = new LongObjectHashMap<>();
    private int size;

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

    /** A node beyond the directly indexed range. */
    private static final class Node {
        private long present;
        private final long[] numbers = new long[MASK + 1];
    }

    private static long number(long key) {
        return (key & PLACES) >>> SHIFT;
    }

    long get(long key) {
        long number = number(key);
        if (number >= DIRECT) {
            Node node = others.get(key >>> SHIFT);
            return node == null ? 0 : node.numbers[(int) key & MASK];
        }
        Table table = tables[(int) (key >>> DEVICE_SHIFT)];
        int i = (int) number;
        if (table == null || i >= table.present.length || (table.present[i] >>> key & 1) == 0) {
            return 0;
        }
        long[] node = table.nodes[i];
        return node == null ? 0 : node[(int) key & MASK];
    }

    /** The number of consecutive absent keys from {@code key}, within its node. */
    int absent(long key) {
        long number = number(key);
        if (number >= DIRECT) {
            return get(key) == 0 ? 1 : 0;
        }
        Table table = tables[(int) (key >>> DEVICE_SHIFT)];
        if (table == null || number >= table.present.length) {
            return MASK + 1 - ((int) key & MASK);
        }
        long present = table.present[(int) number] >>> key;
        return Math.min(MASK + 1 - ((int) key & MASK), Long.numberOfTrailingZeros(present));
    }

    /** Stores a non-zero value and returns the previous one. */
    long put(long key, long value) {
        long old;
        if (number(key) < DIRECT) {
            old = putNear(table((int) (key >>> DEVICE_SHIFT)), (int) number(key), key, value);
        } else {
            Node node = others.getIfAbsentPut(key >>> SHIFT, Node::new);
            old = node.numbers[(int) key & MASK];
            node.numbers[(int) key & MASK] = value;
            node.present |= 1L << key;
        }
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

    private static long putNear(Table table, int i, long key, long value) {
        if (i >= table.present.length) {
            table.grow(i);
        }
        long[] node = table.nodes[i];
        if (node == null) {
            node = new long[MASK + 1];
            table.nodes[i] = node;
        }
        table.present[i] |= 1L << key;
        long old = node[(int) key & MASK];
        node[(int) key & MASK] = value;
        return old;
    }

    /** Removes a key and returns its previous value. */
    long remove(long key) {
        long old = get(key);
        if (old == 0) {
            return 0;
        }
        size--;
        if (number(key) < DIRECT) {
            removeNear(table((int) (key >>> DEVICE_SHIFT)), (int) number(key), key);
        } else {
            removeFar(key);
        }
        return old;
    }

    private static void removeNear(Table table, int i, long key) {
        long[] node = table.nodes[i];
        table.present[i] &= ~(1L << key);
        if (table.present[i] == 0) {
            table.nodes[i] = null;
        } else if (node != null) {
            node[(int) key & MASK] = 0;
        }
    }

    private void removeFar(long key) {
        Node node = others.get(key >>> SHIFT);
        if (node != null) {
            node.numbers[(int) key & MASK] = 0;
            node.present &= ~(1L << key);
            if (node.present == 0) {
                others.removeKey(key >>> SHIFT);
            }
        }
    }

    void clear() {
        tables = new Table[DEVICES];
        others.clear();
        size = 0;
    }

    /** The number of keys present. */
    int size() {
        return size;
    }
}
