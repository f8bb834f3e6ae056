package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.wasm.Trap;
import dev.pagetwin.checker.csource.wasm.WasmInstance;
import dev.pagetwin.checker.model.guard.LostMemory;
import java.util.Arrays;
import run.endive.runtime.Memory;

/**
 * Implements {@code kzalloc} and {@code kfree} for C code in a WebAssembly sandbox, and saves and restores that code's
 * state, so that a search can return to it.
 *
 * <p>{@link #save} works like a copying garbage collector:
 *
 * <ol>
 *   <li>It records each 32-bit word of the global variables that has changed since boot.
 *   <li>A word that points into an allocation counts as a pointer. That allocation is queued and gets the next free
 *       address of a compacted heap. The word is recorded with the new address.
 *   <li>It records the queued allocations in the same way, which may queue more.
 *   <li>An allocation that was never reached is a leak.
 * </ol>
 *
 * <p>So two states that differ only in the addresses of their allocations have equal snapshots. The heap starts at an
 * unusual address, {@link #BASE}, so that plain data is unlikely to be mistaken for a pointer.
 *
 * <p>A snapshot is an array of longs, in three sections. First comes the number of changed global words. Then each
 * changed global word has one long, with its offset in the high half and its value in the low half. Last, each
 * allocation has its size in bytes, followed by its contents.
 */
final class Heap {
    /** Where a pointer that is stored in an allocation may point. A global may always point anywhere. */
    enum PointerTargets {
        /** To any byte of an allocation, as with an embedded list head. */
        ANYWHERE,

        /**
         * Only to the first byte of an allocation. This is for C code with large allocations, where plain data such as
         * tags or user addresses often looks like a pointer into the middle of one.
         */
        TO_START
    }

    /** The heap's base: above the stack and globals, at an address unlikely to occur as data. */
    static final int BASE = 0x0002f5a0;

    /** C's null pointer. */
    static final int NULL = 0;

    /** The value of {@link #newAddressAt} for an allocation to which no pointer was seen yet. */
    private static final int NOT_REACHED = 0;

    private static final long LOW_HALF = 0xffffffffL;

    private final Memory memory;
    private final HeapChunks chunks;
    private final int globalsStart;
    private final byte[] globalsAtBoot;
    private final PointerTargets pointerTargets;
    private boolean reportsLeaks = true;

    /** For the first chunk of each allocation: the allocation's address in the snapshot, or {@link #NOT_REACHED}. */
    private final int[] newAddressAt;

    /** The first chunks of the allocations that {@link #save} has reached, in the order of their discovery. */
    private int[] queue = new int[16];

    private int queueLength;

    /** The address that the next allocation to be reached gets in the snapshot. */
    private int nextNewAddress;

    /**
     * Creates the heap of a fresh sandbox.
     *
     * @param globalsStart the start address of the globals
     * @param globalsEnd their end address
     * @param bytes the heap size
     */
    Heap(Memory memory, int globalsStart, int globalsEnd, int bytes, PointerTargets pointerTargets) {
        this.pointerTargets = pointerTargets;
        this.memory = memory;
        this.globalsStart = globalsStart;
        this.chunks = new HeapChunks(memory, bytes);
        this.newAddressAt = new int[bytes / HeapChunks.CHUNK_BYTES];
        int globalBytes = roundUpToWords(globalsEnd - globalsStart);
        this.globalsAtBoot = memory.readBytes(globalsStart, globalBytes);
    }

    /** Creates the heap of a fresh sandbox. Its snapshots include all the sandbox's global variables. */
    static Heap ofSandbox(WasmInstance sandbox, int bytes, PointerTargets pointerTargets) {
        return new Heap(
                sandbox.memory(), sandbox.addressOf("__global_base"), sandbox.variablesEnd(), bytes, pointerTargets);
    }

    /** The WebAssembly pages that a sandbox needs for a heap of this size, and for everything below the heap. */
    static int wasmPagesFor(int heapBytes) {
        return (BASE + heapBytes) / Memory.PAGE_SIZE + 1;
    }

    /** Rounds a size in bytes up to a multiple of 4, the size of a pointer in the sandbox. */
    private static int roundUpToWords(int bytes) {
        return (bytes + Integer.BYTES - 1) & -Integer.BYTES;
    }

    /** Makes {@link #save} free an unreachable allocation, and not throw. */
    void ignoreLeaks() {
        reportsLeaks = false;
    }

    /** {@code kzalloc}. Returns {@link #NULL} if the heap is full. */
    int alloc(int bytes) {
        return chunks.alloc(bytes);
    }

    /** {@code kfree}. Returns the number of bytes that were freed. */
    int free(int address) {
        return chunks.free(address);
    }

    /**
     * Runs calls into C, and then undoes all that they wrote, by copying the raw bytes back. {@link #save} and
     * {@link #load} are not used for this: saved tags can look like a pointer, and {@link #save} would then change
     * them.
     */
    void rollBack(Runnable calls) {
        byte[] globals = memory.readBytes(globalsStart, globalsAtBoot.length);
        chunks.runAndUndo(calls);
        memory.write(globalsStart, globals, 0, globals.length);
    }

    // ---- snapshots

    /** Takes a snapshot. Throws {@link Trap} if an allocation is unreachable. */
    long[] save() {
        Arrays.fill(newAddressAt, 0, chunks.chunksTouched(), NOT_REACHED);
        queueLength = 0;
        nextNewAddress = BASE;
        long[] snapshot = new long[16];
        int length = 1; // element 0 is filled in below, with the number of changed globals
        // Record the changed globals. relocate() also queues the allocations that they point to.
        for (int offset = 0; offset < globalsAtBoot.length; offset += Integer.BYTES) {
            int value = memory.readInt(globalsStart + offset);
            if (value != bootWord(offset)) {
                snapshot = withRoomFor(snapshot, length);
                snapshot[length++] = pack(offset, relocate(value, PointerTargets.ANYWHERE));
            }
        }
        snapshot[0] = length - 1;
        // Record each queued allocation. The queue grows while this loop finds further pointers.
        for (int i = 0; i < queueLength; i++) {
            int start = queue[i];
            int bytes = chunks.bytesOf(start);
            // Make room for the size, the whole longs, and a last partial long.
            snapshot = withRoomFor(snapshot, length + bytes / Long.BYTES + 2);
            snapshot[length++] = bytes;
            // Each long holds two 32-bit words of the allocation. The word at the lower address is the low half.
            for (int offset = 0; offset < bytes; offset += Long.BYTES) {
                int highOffset = offset + Integer.BYTES;
                int high = highOffset < bytes ? snapshotWord(start, highOffset, bytes) : 0;
                snapshot[length++] = pack(high, snapshotWord(start, offset, bytes));
            }
        }
        handleLeaks();
        return Arrays.copyOf(snapshot, length);
    }

    /**
     * Returns a word of an allocation as the snapshot records it. A whole word may be a pointer, and is relocated. A
     * last, partial word is cut to the bytes that belong to the allocation.
     */
    private int snapshotWord(int start, int offset, int allocationBytes) {
        int value = memory.readInt(HeapChunks.addressOf(start) + offset);
        int excessBytes = offset + Integer.BYTES - allocationBytes;
        if (excessBytes <= 0) {
            return relocate(value, pointerTargets);
        }
        // Memory is little-endian, so the excess bytes are the high bytes of the word.
        int ownBytesMask = -1 >>> (Byte.SIZE * excessBytes);
        return value & ownBytesMask;
    }

    /**
     * If the word is a pointer into an allocation, returns the value that it will have after {@link #load}, and queues
     * the allocation if it is new. Returns any other word unchanged.
     */
    private int relocate(int word, PointerTargets allowed) {
        int chunk = chunks.allocationAround(word);
        if (chunk == HeapChunks.NO_CHUNK) {
            return word;
        }
        int offset = word - HeapChunks.addressOf(chunk);
        boolean pointsPastEnd = offset >= chunks.bytesOf(chunk);
        boolean isForbiddenInteriorPointer = offset > 0 && allowed == PointerTargets.TO_START;
        if (pointsPastEnd || isForbiddenInteriorPointer) {
            return word;
        }
        boolean isFirstVisit = newAddressAt[chunk] == NOT_REACHED;
        if (isFirstVisit) {
            if (queueLength == queue.length) {
                queue = Arrays.copyOf(queue, 2 * queueLength);
            }
            queue[queueLength++] = chunk;
            newAddressAt[chunk] = nextNewAddress;
            nextNewAddress += HeapChunks.chunksFor(chunks.bytesOf(chunk)) * HeapChunks.CHUNK_BYTES;
        }
        return newAddressAt[chunk] + offset;
    }

    /** Reports the first allocation that the snapshot has not reached, or frees them all if leaks are ignored. */
    private void handleLeaks() {
        // The queue holds every allocation that was reached, so any further live allocation has leaked.
        while (queueLength != chunks.liveAllocations()) {
            // Find the first allocation that has got no address in the snapshot.
            int leakedChunk = 0;
            while (!chunks.startsAllocation(leakedChunk) || newAddressAt[leakedChunk] != NOT_REACHED) {
                leakedChunk++;
            }
            if (reportsLeaks) {
                throw new Trap(
                        "a block of " + chunks.bytesOf(leakedChunk) + " bytes is leaked: unreachable and never freed",
                        new LostMemory());
            }
            free(HeapChunks.addressOf(leakedChunk));
        }
    }

    /** Restores a snapshot from {@link #save}. The snapshot {@code {0}} is the state at boot. */
    void load(long[] saved) {
        memory.write(globalsStart, globalsAtBoot, 0, globalsAtBoot.length);
        int changedGlobals = (int) saved[0];
        for (int i = 1; i <= changedGlobals; i++) {
            int offset = (int) (saved[i] >>> Integer.SIZE);
            memory.writeI32(globalsStart + offset, (int) saved[i]);
        }
        chunks.forgetAll();
        // Lay the allocations out one after the other. That gives them the addresses that save() has assigned.
        int position = 1 + changedGlobals;
        while (position < saved.length) {
            int bytes = (int) saved[position++];
            int address = chunks.append(bytes);
            for (int offset = 0; offset < bytes; offset += Long.BYTES) {
                memory.writeLong(address + offset, saved[position++]);
            }
        }
    }

    /** The little-endian word that the globals had at this offset at boot. */
    private int bootWord(int offset) {
        return (globalsAtBoot[offset] & 0xff)
                | (globalsAtBoot[offset + 1] & 0xff) << 8
                | (globalsAtBoot[offset + 2] & 0xff) << 16
                | globalsAtBoot[offset + 3] << 24;
    }

    private static long pack(int high, int low) {
        return ((long) high << Integer.SIZE) | (low & LOW_HALF);
    }

    /** Returns the array, or a larger copy if the array has no element at this index. */
    private static long[] withRoomFor(long[] array, int index) {
        return index < array.length ? array : Arrays.copyOf(array, 2 * index);
    }
}
