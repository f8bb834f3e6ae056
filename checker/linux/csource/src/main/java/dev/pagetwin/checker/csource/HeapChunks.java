package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.wasm.Trap;
import java.util.Arrays;
import run.endive.runtime.Memory;

/**
 * {@code kzalloc} and {@code kfree} over chunks of the {@link Heap}. An allocation is identified by its first chunk.
 */
final class HeapChunks {
    static final int CHUNK_BYTES = 16;

    static final int NO_CHUNK = -1;

    private static final int FREE = 0;

    private static final int INTERIOR = -1;

    /** Poison for freed memory, to expose use after free. */
    private static final byte POISON_BYTE = 0x6b;

    private final Memory memory;

    /** The bytes of the allocation that starts at each chunk. One of 40 bytes has 40, INTERIOR, INTERIOR. */
    private final int[] sizeAt;

    private int liveAllocations;

    /** All chunks from this index on are free. */
    private int highWaterMark;

    HeapChunks(Memory memory, int heapBytes) {
        this.memory = memory;
        this.sizeAt = new int[heapBytes / CHUNK_BYTES];
    }

    /** First-fit {@code kzalloc}. Returns NULL if the heap is full. */
    int alloc(int bytes) {
        int chunksNeeded = chunksFor(bytes);
        int start = 0;
        while (start + chunksNeeded <= sizeAt.length) {
            int freeChunks = 0;
            while (freeChunks < chunksNeeded && sizeAt[start + freeChunks] == FREE) {
                freeChunks++;
            }
            if (freeChunks == chunksNeeded) {
                markAllocated(start, bytes);
                memory.fill((byte) 0, addressOf(start), addressOf(start + chunksNeeded));
                return addressOf(start);
            }
            start += freeChunks + 1;
        }
        return Heap.NULL;
    }

    private void markAllocated(int start, int bytes) {
        // A size of 0 would mean FREE, so record at least 1.
        sizeAt[start] = Math.max(1, bytes);
        Arrays.fill(sizeAt, start + 1, start + chunksFor(bytes), INTERIOR);
        liveAllocations++;
        highWaterMark = Math.max(highWaterMark, start + chunksFor(bytes));
    }

    /** {@code kfree}. Returns the size of the freed chunks in bytes. */
    int free(int address) {
        int start = chunkOf(address);
        if (start == NO_CHUNK || !startsAllocation(start) || address != addressOf(start)) {
            boolean isAlreadyFree = start != NO_CHUNK && sizeAt[start] == FREE;
            throw new Trap(isAlreadyFree ? "double kfree" : "kfree of an invalid pointer");
        }
        int end = start + chunksFor(sizeAt[start]);
        memory.fill(POISON_BYTE, addressOf(start), addressOf(end));
        Arrays.fill(sizeAt, start, end, FREE);
        liveAllocations--;
        return (end - start) * CHUNK_BYTES;
    }

    /** Forgets all allocations, but leaves the memory as it is. */
    void forgetAll() {
        Arrays.fill(sizeAt, 0, highWaterMark, FREE);
        liveAllocations = 0;
        highWaterMark = 0;
    }

    /** Allocates at the high-water mark, without clearing the memory. Returns the address. */
    int append(int bytes) {
        int start = highWaterMark;
        markAllocated(start, bytes);
        return addressOf(start);
    }

    void runAndUndo(Runnable calls) {
        byte[] contents = memory.readBytes(Heap.BASE, highWaterMark * CHUNK_BYTES);
        int[] sizes = Arrays.copyOf(sizeAt, highWaterMark);
        int allocations = liveAllocations;
        calls.run();
        memory.write(Heap.BASE, contents, 0, contents.length);
        Arrays.fill(sizeAt, sizes.length, highWaterMark, FREE);
        System.arraycopy(sizes, 0, sizeAt, 0, sizes.length);
        highWaterMark = sizes.length;
        liveAllocations = allocations;
    }

    /** Returns the first chunk of the allocation that contains this address, or {@link #NO_CHUNK}. */
    int allocationAround(int address) {
        int chunk = chunkOf(address);
        if (chunk == NO_CHUNK || sizeAt[chunk] == FREE) {
            return NO_CHUNK;
        }
        while (sizeAt[chunk] == INTERIOR) {
            chunk--;
        }
        return chunk;
    }

    boolean startsAllocation(int chunk) {
        return sizeAt[chunk] > 0;
    }

    int bytesOf(int allocation) {
        return sizeAt[allocation];
    }

    int chunkCount() {
        return sizeAt.length;
    }

    int liveAllocations() {
        return liveAllocations;
    }

    int highWaterMark() {
        return highWaterMark;
    }

    /** Even an allocation of 0 bytes takes one. */
    static int chunksFor(int bytes) {
        return Math.max(1, (bytes + CHUNK_BYTES - 1) / CHUNK_BYTES);
    }

    static int addressOf(int chunk) {
        return Heap.BASE + chunk * CHUNK_BYTES;
    }

    private int chunkOf(int address) {
        int offset = address - Heap.BASE;
        return offset < 0 || offset >= sizeAt.length * CHUNK_BYTES ? NO_CHUNK : offset / CHUNK_BYTES;
    }
}
