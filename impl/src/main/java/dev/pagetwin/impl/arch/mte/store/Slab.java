package dev.pagetwin.impl.arch.mte.store;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A slab allocator for objects of one size. An object is a number, and its bytes are at {@link #at} in {@link #chunk},
 * a byte array of at most 8 KiB unless one object is larger. The LIFO free list is linked through the first four bytes
 * of each free object. Only {@link #clear} releases chunks.
 */
final class Slab {
    private static final int CHUNK_BYTES = 8192;
    private static final int NONE = -1;
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);

    private final int objectBytes;

    /** The distance between two objects in a chunk: at least the size of a link of the free list. */
    private final int stride;

    /** log2 of the number of objects per chunk. */
    private final int shift;

    private byte[] @Nullable [] chunks = new byte[0][];

    /** The number of chunks that are allocated. */
    private int held;

    /** The first object of the free list, or {@link #NONE}. */
    private int free = NONE;

    /** The lowest object that was never handed out. */
    private int fresh;

    Slab(int objectBytes) {
        this.objectBytes = objectBytes;
        this.stride = Math.max(objectBytes, Integer.BYTES);
        this.shift = 31 - Integer.numberOfLeadingZeros(Math.max(1, CHUNK_BYTES / stride));
    }

    /** Allocates an object and returns its number. */
    int allocate() {
        if (free != NONE) {
            int object = free;
            free = nextFree(object);
            return object;
        }
        if (fresh == held << shift) {
            grow();
        }
        return fresh++;
    }

    private int nextFree(int object) {
        return (int) INT.get(chunk(object), at(object));
    }

    private void grow() {
        if (held == chunks.length) {
            chunks = Arrays.copyOf(chunks, Math.max(4, held + (held >> 1)));
        }
        chunks[held++] = new byte[stride << shift];
    }

    /** Frees an object. */
    void free(int object) {
        INT.set(chunk(object), at(object), free);
        free = object;
    }

    /** The chunk that contains the object. */
    byte[] chunk(int object) {
        byte[] chunk = chunks[object >>> shift];
        if (chunk == null) {
            throw new IllegalStateException("slab object " + object + " was never allocated");
        }
        return chunk;
    }

    /** The object's byte offset in its chunk. */
    int at(int object) {
        return (object & ((1 << shift) - 1)) * stride;
    }

    int objectBytes() {
        return objectBytes;
    }

    void clear() {
        chunks = new byte[0][];
        held = 0;
        free = NONE;
        fresh = 0;
    }

    /** The number of objects that were handed out and are not on the free list. A corrupt list ends the walk. */
    int allocated() {
        int count = fresh;
        for (int object = free; object >= 0 && object < fresh && count >= 0; object = nextFree(object)) {
            count--;
        }
        return count;
    }
}
