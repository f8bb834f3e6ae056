package dev.pagetwin.impl;

import java.util.Arrays;
import org.eclipse.collections.impl.map.mutable.primitive.IntIntHashMap;

/**
 * An int array whose elements mostly have a default value. Short arrays are dense; long ones keep the non-default
 * values in a hash map. {@code SparseIntArrayTest} checks that both forms behave the same.
 */
public final class SparseIntArray {
    /** The maximum length of the dense form. */
    public static final int DENSE = 1 << 16;

    private static final int UNKNOWN = -1;

    private final int usual;
    private final int length;
    private final boolean sparse;
    private final int[] dense;
    private final IntIntHashMap map = new IntIntHashMap();

    /** The number of non-default values, or {@code UNKNOWN} if they need recounting. */
    private int others;

    public SparseIntArray(int length, int usual) {
        this(length, usual, length > DENSE);
    }

    SparseIntArray(int length, int usual, boolean sparse) {
        this.usual = usual;
        this.length = length;
        this.sparse = sparse;
        dense = new int[sparse ? 0 : length];
        Arrays.fill(dense, usual);
    }

    public int length() {
        return length;
    }

    public int get(int i) {
        if (!sparse) {
            return dense[i];
        }
        return others == 0 ? usual : map.getIfAbsent(i, usual);
    }

    public void set(int i, int value) {
        if (!sparse) {
            int was = dense[i];
            dense[i] = value;
            if (was != value && others != UNKNOWN) {
                others += (value == usual ? 0 : 1) - (was == usual ? 0 : 1);
            }
        } else if (value != usual) {
            map.put(i, value);
            others = map.size();
        } else if (others != 0) {
            map.removeKey(i);
            others = map.size();
        }
    }

    /** Whether every element has the default value. */
    public boolean none() {
        if (others == UNKNOWN) {
            others = count(0, length);
        }
        return others == 0;
    }

    /** Counts the non-default values in a range. */
    private int count(int from, int count) {
        int n = 0;
        for (int i = from; i < from + count; i++) {
            n += dense[i] == usual ? 0 : 1;
        }
        return n;
    }

    /** Resets a range to the default value. */
    public void clear(int from, int count) {
        if (others == 0) {
            return;
        }
        if (!sparse) {
            others -= others == UNKNOWN ? 0 : count(from, count);
            Arrays.fill(dense, from, from + count, usual);
        } else {
            for (int i : map.keySet().toArray()) {
                if (i >= from && i - from < count) {
                    map.removeKey(i);
                }
            }
            others = map.size();
        }
    }

    /** Copies {@code count} elements within the array. */
    public void copy(int from, int to, int count) {
        if (others == 0) {
            return;
        }
        if (!sparse) {
            others = UNKNOWN;
            System.arraycopy(dense, from, dense, to, count);
            return;
        }
        clear(to, count);
        for (int i : map.keySet().toArray()) {
            if (i >= from && i - from < count) {
                map.put(i - from + to, map.get(i));
            }
        }
        others = map.size();
    }

    // ---- snapshots

    public void save(Snapshot.Writer out) {
        boolean empty = none();
        out.putInt(empty ? 0 : 1);
        for (int i = 0; !empty && i < length; i++) {
            out.putInt(get(i));
        }
    }

    public void load(Snapshot.Reader in) {
        if (in.getInt() == 0) {
            clear(0, length);
            return;
        }
        for (int i = 0; i < length; i++) {
            set(i, in.getInt());
        }
    }
}
