package dev.pagetwin.impl.arch.mte.store;

import dev.pagetwin.impl.Thresholds;

/** Stores saved tags uncompressed in a {@link Slab}, which avoids a Java object for each page. */
public class SlabTagStore implements SavedTagStore {
    private final int tagBytes;
    private Slab slab;

    /** Maps each key to the number of its slab object plus 1, because the index returns 0 for an absent key. */
    private SlotIndex index = new SlotIndex(Thresholds.REAL);

    public SlabTagStore(int tagBytes) {
        this.tagBytes = tagBytes;
        this.slab = new Slab(tagBytes, Thresholds.REAL);
    }

    @Override
    public void use(Thresholds thresholds) {
        slab = new Slab(tagBytes, thresholds);
        index = new SlotIndex(thresholds);
    }

    @Override
    public boolean put(long key, byte[] packed) {
        int object = object(key);
        if (object < 0) {
            object = slab.allocate();
            index.put(key, object + 1);
        }
        System.arraycopy(packed, 0, slab.chunk(object), slab.at(object), tagBytes);
        return true;
    }

    /** Returns -1 if no slab object has the key's tags. */
    private int object(long key) {
        return (int) index.get(key) - 1;
    }

    @Override
    public boolean get(long key, byte[] packedOut) {
        int object = object(key);
        if (object < 0) {
            return false;
        }
        System.arraycopy(slab.chunk(object), slab.at(object), packedOut, 0, tagBytes);
        return true;
    }

    @Override
    public void remove(long key) {
        int object = object(key);
        if (object >= 0) {
            forget(key);
            slab.free(object);
        }
    }

    protected void forget(long key) {
        index.remove(key);
    }

    @Override
    public void clear() {
        index.clear();
        slab.clear();
    }

    @Override
    public int size() {
        return index.size();
    }

    @Override
    public int indexNodes() {
        return index.nodes();
    }

    @Override
    public int allocated() {
        return slab.allocated();
    }
}
