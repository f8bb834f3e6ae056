package dev.pagetwin.impl;

import java.util.Arrays;
import org.eclipse.collections.impl.map.mutable.primitive.IntIntHashMap;

/**
 * An int array whose elements mostly have a default value. A small one has the dense form, a plain {@code int[]}. A
 * larger one has the sparse form, a hash map of the non-default values.
 */
public final class SparseIntArray {

    /** The value of {@link #nonDefaults} when the count is out of date. */
    private static final int UNKNOWN = -1;

    private final int defaultValue;
    private final int length;
    private final boolean sparse;

    /** Empty in the sparse form. */
    private final int[] dense;

    private final IntIntHashMap map = new IntIntHashMap();

    /** The number of non-default values. After {@link #copy} in the dense form, it is {@code UNKNOWN}. */
    private int nonDefaults;

    public SparseIntArray(int length, int defaultValue, Thresholds thresholds) {
        this(
                length,
                defaultValue,
                thresholds.reach(Threshold.DENSE_ARRAY, length > thresholds.of(Threshold.DENSE_ARRAY)));
    }

    SparseIntArray(int length, int defaultValue, boolean sparse) {
        this.defaultValue = defaultValue;
        this.length = length;
        this.sparse = sparse;
        dense = new int[sparse ? 0 : length];
        Arrays.fill(dense, defaultValue);
    }

    public int length() {
        return length;
    }

    public int get(int i) {
        if (!sparse) {
            return dense[i];
        }
        return nonDefaults == 0 ? defaultValue : map.getIfAbsent(i, defaultValue);
    }

    public void set(int i, int value) {
        if (!sparse) {
            int oldValue = dense[i];
            dense[i] = value;
            if (oldValue != value && nonDefaults != UNKNOWN) {
                int added = value == defaultValue ? 0 : 1;
                int removed = oldValue == defaultValue ? 0 : 1;
                nonDefaults += added - removed;
            }
        } else if (value != defaultValue) {
            map.put(i, value);
            nonDefaults = map.size();
        } else if (nonDefaults != 0) {
            map.removeKey(i);
            nonDefaults = map.size();
        }
    }

    public boolean isAllDefault() {
        if (nonDefaults == UNKNOWN) {
            nonDefaults = countNonDefaults(0, length);
        }
        return nonDefaults == 0;
    }

    private int countNonDefaults(int from, int count) {
        int n = 0;
        for (int i = from; i < from + count; i++) {
            n += dense[i] == defaultValue ? 0 : 1;
        }
        return n;
    }

    public void clear(int from, int count) {
        if (nonDefaults == 0) {
            return;
        }
        if (!sparse) {
            if (nonDefaults != UNKNOWN) {
                nonDefaults -= countNonDefaults(from, count);
            }
            Arrays.fill(dense, from, from + count, defaultValue);
        } else {
            for (int i : map.keySet().toArray()) {
                if (i >= from && i - from < count) {
                    map.removeKey(i);
                }
            }
            nonDefaults = map.size();
        }
    }

    /** The two ranges must not overlap. */
    public void copy(int from, int to, int count) {
        if (nonDefaults == 0) {
            return;
        }
        if (!sparse) {
            nonDefaults = UNKNOWN;
            System.arraycopy(dense, from, dense, to, count);
            return;
        }
        clear(to, count);
        for (int i : map.keySet().toArray()) {
            if (i >= from && i - from < count) {
                map.put(i - from + to, map.get(i));
            }
        }
        nonDefaults = map.size();
    }

    // ---- snapshots

    /** Writes 0 if all elements have the default value. Otherwise writes 1, and then every element. */
    public void save(Snapshot.Writer out) {
        if (isAllDefault()) {
            out.putInt(0);
            return;
        }
        out.putInt(1);
        for (int i = 0; i < length; i++) {
            out.putInt(get(i));
        }
    }

    public void load(Snapshot.Reader in) {
        boolean allDefault = in.getInt() == 0;
        if (allDefault) {
            clear(0, length);
            return;
        }
        for (int i = 0; i < length; i++) {
            set(i, in.getInt());
        }
    }
}
