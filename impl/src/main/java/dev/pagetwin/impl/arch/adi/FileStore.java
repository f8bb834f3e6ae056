package dev.pagetwin.impl.arch.adi;

import org.checkerframework.checker.nullness.qual.Nullable;

/** Saved tags of swapped-out shmem pages, keyed by page offset. */
final class FileStore {
    private final int tagBytes;
    private final byte[] @Nullable [] saved;

    FileStore(int offsets, int tagBytes) {
        this.tagBytes = tagBytes;
        saved = new byte[offsets] @Nullable [];
    }

    byte @Nullable [] get(int offset) {
        return saved[offset];
    }

    void put(int offset, byte[] packed) {
        saved[offset] = packed;
    }

    void drop(int offset) {
        saved[offset] = null;
    }

    int snapshotLongs() {
        return saved.length * (1 + tagBytes);
    }

    void save(long[] out, int at) {
        int next = at;
        for (byte @Nullable [] tags : saved) {
            out[next++] = tags == null ? 0 : 1;
            for (int i = 0; i < tagBytes; i++) {
                out[next++] = tags == null ? 0 : tags[i];
            }
        }
    }

    void load(long[] in, int at) {
        int next = at;
        for (int offset = 0; offset < saved.length; offset++) {
            byte[] tags = new byte[tagBytes];
            boolean hasTags = in[next++] != 0;
            for (int i = 0; i < tagBytes; i++) {
                tags[i] = (byte) in[next++];
            }
            saved[offset] = hasTags ? tags : null;
        }
    }
}
