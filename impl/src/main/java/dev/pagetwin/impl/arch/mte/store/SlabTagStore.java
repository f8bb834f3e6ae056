package dev.pagetwin.impl.arch.mte.store;

/**
 * Uncompressed saved tags in a dedicated slab, with no Java object per page. The index holds the slab object number
 * plus 1.
 */
public class SlabTagStore implements SavedTagStore {
    private final int tagBytes;
    private final Slab slab;
    private final SlotIndex index = new SlotIndex();

    /** @param tagBytes the size of a page's packed tags */
    public SlabTagStore(int tagBytes) {
        this.tagBytes = tagBytes;
        this.slab = new Slab(tagBytes);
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

    private int object(long key) {
        return (int) index.get(key) - 1;
    }

    @Override
    public int absent(long key) {
        return index.absent(key);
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

    /** Removes the key from the index. */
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
