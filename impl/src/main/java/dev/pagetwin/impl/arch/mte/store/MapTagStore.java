package dev.pagetwin.impl.arch.mte.store;

import org.eclipse.collections.impl.map.mutable.primitive.LongObjectHashMap;

/** Saved tags as on arm64: a map with one buffer per page. */
public final class MapTagStore implements SavedTagStore {
    private final int tagBytes;
    private final LongObjectHashMap<byte[]> saved = new LongObjectHashMap<>();

    public MapTagStore(int tagBytes) {
        this.tagBytes = tagBytes;
    }

    @Override
    public boolean put(long key, byte[] packed) {
        saved.put(key, packed.clone());
        return true;
    }

    @Override
    public boolean get(long key, byte[] packedOut) {
        byte[] tags = saved.get(key);
        if (tags == null) {
            return false;
        }
        System.arraycopy(tags, 0, packedOut, 0, tagBytes);
        return true;
    }

    @Override
    public void remove(long key) {
        saved.removeKey(key);
    }

    @Override
    public void clear() {
        saved.clear();
    }

    @Override
    public int size() {
        return saved.size();
    }
}
