package dev.pagetwin.impl.arch.mte.store;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A slab allocator for objects of one size. An object is identified by a number. Its bytes lie in the array
 * {@link #chunk}, from the offset {@link #at}. A chunk has at most 8 KiB, unless a single object is larger. The LIFO
 * free list is linked through the first four bytes of each free object. Only {@link #clear} releases chunks.
 */
final class Slab {
    private static final int CHUNK_BYTES = 8192;
    private static final int NONE = -1;
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);

    private final int objectBytes;

    /** The distance between two objects in a chunk: at least the size of a link of the free list. */
    private final int stride;

    /** log2 of the number of objects per chunk. */
    private final int objectsPerChunkLog2;

    private byte[] @Nullable [] chunks = new byte[0][];

    /** The number of chunks that are allocated. */
    private int chunkCount;

    /** The first object of the free list, or {@link #NONE}. */
    private int free = NONE;

    /** The lowest object that was never handed out. */
    private int firstUnused;

    Slab(int objectBytes) {
        this.objectBytes = objectBytes;
        this.stride = Math.max(objectBytes, Integer.BYTES);
        // The number of objects that fit in a chunk, rounded down to a power of two.
        this.objectsPerChunkLog2 = 31 - Integer.numberOfLeadingZeros(Math.max(1, CHUNK_BYTES / stride));
    }

    /** Allocates an object and returns its number. */
    int allocate() {
        if (free != NONE) {
            int object = free;
            free = nextFree(object);
            return object;
        }
        int capacity = chunkCount << objectsPerChunkLog2;
        if (firstUnused == capacity) {
            grow();
        }
        return firstUnused++;
    }

    private int nextFree(int object) {
        return (int) INT.get(chunk(object), at(object));
    }

    private void grow() {
        if (chunkCount == chunks.length) {
            // Grow the table of chunks by half.
            chunks = Arrays.copyOf(chunks, Math.max(4, chunkCount + (chunkCount >> 1)));
        }
        chunks[chunkCount++] = new byte[stride << objectsPerChunkLog2];
    }

    /** Frees an object. */
    void free(int object) {
        INT.set(chunk(object), at(object), free);
        free = object;
    }

    /** The chunk that contains the object. */
    byte[] chunk(int object) {
        byte[] chunk = chunks[object >>> objectsPerChunkLog2];
        if (chunk == null) {
            throw new IllegalStateException("slab object " + object + " was never allocated");
        }
        return chunk;
    }

    /** The object's byte offset in its chunk. */
    int at(int object) {
        int indexInChunk = object & ((1 << objectsPerChunkLog2) - 1);
        return indexInChunk * stride;
    }

    int objectBytes() {
        return objectBytes;
    }

    void clear() {
        chunks = new byte[0][];
        chunkCount = 0;
        free = NONE;
        firstUnused = 0;
    }

    /**
     * The number of objects that were handed out and are not on the free list. The walk along the list stops at an
     * invalid link or after too many links, so that a corrupt list cannot hang it.
     */
    int allocated() {
        int count = firstUnused;
        for (int object = free; object >= 0 && object < firstUnused && count >= 0; object = nextFree(object)) {
            count--;
        }
        return count;
    }
}
