package dev.pagetwin.impl.arch.mte.store;

import dev.pagetwin.impl.Threshold;
import dev.pagetwin.impl.Thresholds;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A slab allocator for objects of one size. The objects lie in byte arrays called chunks. A chunk has at most
 * {@link Threshold#SLAB_CHUNK} bytes, unless a single object is larger. Only {@link #clear} releases chunks.
 *
 * <p>An object is a number. Its bytes are in {@code chunk(object)}, from the offset {@code at(object)}.
 *
 * <p>Freed objects form a LIFO list. The first four bytes of a free object hold the number of the next free object.
 */
final class Slab {
    private static final int NONE = -1;
    private static final VarHandle LINK = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);

    private final Thresholds thresholds;
    private final int objectBytes;

    /** The distance between two objects in a chunk: at least the size of a link of the free list. */
    private final int stride;

    private final int objectsPerChunkLog2;

    private byte[] @Nullable [] chunks = new byte[0][];

    private int chunkCount;

    private int firstFree = NONE;

    /** The lowest object that was never handed out. */
    private int firstUnused;

    Slab(int objectBytes, Thresholds thresholds) {
        this.thresholds = thresholds;
        this.objectBytes = objectBytes;
        this.stride = Math.max(objectBytes, Integer.BYTES);
        int objectsThatFit = Math.max(1, thresholds.of(Threshold.SLAB_CHUNK) / stride);
        // log2, rounded down: a chunk holds a power of two of objects.
        this.objectsPerChunkLog2 = 31 - Integer.numberOfLeadingZeros(objectsThatFit);
    }

    int allocate() {
        if (firstFree != NONE) {
            int object = firstFree;
            firstFree = nextFree(object);
            return object;
        }
        int capacity = chunkCount << objectsPerChunkLog2;
        if (thresholds.reach(Threshold.SLAB_CHUNK, firstUnused == capacity)) {
            grow();
        }
        return firstUnused++;
    }

    private int nextFree(int object) {
        return (int) LINK.get(chunk(object), at(object));
    }

    private void grow() {
        if (chunkCount == chunks.length) {
            thresholds.reach(Threshold.SLAB_TABLE, /* isAbove= */ chunkCount > 0);
            int length = Math.max(thresholds.of(Threshold.SLAB_TABLE), chunkCount + (chunkCount >> 1));
            chunks = Arrays.copyOf(chunks, length);
        }
        chunks[chunkCount++] = new byte[stride << objectsPerChunkLog2];
    }

    void free(int object) {
        LINK.set(chunk(object), at(object), firstFree);
        firstFree = object;
    }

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
        firstFree = NONE;
        firstUnused = 0;
    }

    /**
     * The walk along the free list stops at an invalid link or after too many links, so that a corrupt list cannot hang
     * it.
     */
    int allocated() {
        int count = firstUnused;
        int object = firstFree;
        // The count goes negative only if the list has a cycle.
        while (object >= 0 && object < firstUnused && count >= 0) {
            count--;
            object = nextFree(object);
        }
        return count;
    }
}
