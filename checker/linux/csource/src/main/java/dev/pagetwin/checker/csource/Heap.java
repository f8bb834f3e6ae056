package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.wasm.Trap;
import dev.pagetwin.checker.model.guard.LostMemory;
import java.util.Arrays;
import run.endive.runtime.Memory;

/**
 * Implements {@code kzalloc} and {@code kfree} for C code in a WebAssembly sandbox, and saves and restores that code's
 * state, so that a search can return to it.
 *
 * <p>The heap is divided into <em>chunks</em> of 16 bytes. An allocation takes consecutive chunks.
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
 * unusual address, {@link #BASE}, so that plain data is unlikely to be mistaken for a pointer. After such a mistake,
 * the restored data would be wrong, and the search would notice the wrong data.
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

    private static final int CHUNK_BYTES = 16;

    /** The value of {@link #sizeAt} for a free chunk. */
    private static final int FREE = 0;

    /** The value of {@link #sizeAt} for each chunk of an allocation except the first. */
    private static final int INTERIOR = -1;

    private static final long LOW_HALF = 0xffffffffL;

    /** Poison for freed memory, to expose use after free. */
    private static final byte POISON_BYTE = 0x6b;

    private final Memory memory;
    private final int globalsStart;
    private final byte[] globalsAtBoot;
    private final PointerTargets pointerTargets;

    /** For each chunk: the size in bytes of the allocation that starts there, or {@link #FREE} or {@link #INTERIOR}. */
    private final int[] sizeAt;

    /** For each chunk that starts an allocation: its address in the snapshot, or 0 if no pointer to it was seen yet. */
    private final int[] newAddressAt;

    private int liveAllocations;
    /** All chunks from this index on are free. */
    private int chunksTouched;
    /** The first chunks of the allocations that {@link #save} has reached, in the order of their discovery. */
    private int[] queue = new int[16];

    private int queueLength;
    /** The address that the next allocation to be reached gets in the snapshot. */
    private int nextNewAddress;

    private boolean reportsLeaks = true;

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
        this.sizeAt = new int[bytes / CHUNK_BYTES];
        this.newAddressAt = new int[bytes / CHUNK_BYTES];
        int globalBytes = roundUpToWords(globalsEnd - globalsStart);
        this.globalsAtBoot = memory.readBytes(globalsStart, globalBytes);
    }

    /** Rounds a size in bytes up to a multiple of 4, the size of a pointer in the sandbox. */
    private static int roundUpToWords(int bytes) {
        return (bytes + Integer.BYTES - 1) & -Integer.BYTES;
    }

    /** First-fit {@code kzalloc}. Returns 0 if the heap is full. */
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
            // Go on behind the chunk that is in use.
            start += freeChunks + 1;
        }
        return 0;
    }

    /** The number of chunks that an allocation takes. Even an allocation of 0 bytes takes one. */
    private static int chunksFor(int bytes) {
        return Math.max(1, (bytes + CHUNK_BYTES - 1) / CHUNK_BYTES);
    }

    private static int addressOf(int chunk) {
        return BASE + chunk * CHUNK_BYTES;
    }

    private void markAllocated(int start, int bytes) {
        // A size of 0 would mean FREE, so record at least 1.
        sizeAt[start] = Math.max(1, bytes);
        Arrays.fill(sizeAt, start + 1, start + chunksFor(bytes), INTERIOR);
        liveAllocations++;
        chunksTouched = Math.max(chunksTouched, start + chunksFor(bytes));
    }

    /** {@code kfree}. Returns the size of the freed chunks in bytes. */
    int free(int address) {
        int start = chunkOf(address);
        if (start < 0 || !startsAllocation(start) || address != addressOf(start)) {
            boolean isAlreadyFree = start >= 0 && sizeAt[start] == FREE;
            throw new Trap(isAlreadyFree ? "double kfree" : "kfree of an invalid pointer");
        }
        int end = start + chunksFor(sizeAt[start]);
        memory.fill(POISON_BYTE, addressOf(start), addressOf(end));
        Arrays.fill(sizeAt, start, end, FREE);
        liveAllocations--;
        return (end - start) * CHUNK_BYTES;
    }

    private boolean startsAllocation(int chunk) {
        return sizeAt[chunk] > 0;
    }

    /** The index of the chunk that contains an address, or -1 if the address is outside the heap. */
    private int chunkOf(int address) {
        int offset = address - BASE;
        return offset < 0 || offset >= sizeAt.length * CHUNK_BYTES ? -1 : offset / CHUNK_BYTES;
    }

    /**
     * Runs calls into C, and then undoes all that they wrote, by copying the raw bytes back. {@link #save} and
     * {@link #load} are not used for this: saved tags can look like a pointer, and {@link #save} would then change
     * them.
     */
    void rollBack(Runnable calls) {
        byte[] globals = memory.readBytes(globalsStart, globalsAtBoot.length);
        byte[] contents = memory.readBytes(BASE, chunksTouched * CHUNK_BYTES);
        int[] sizes = Arrays.copyOf(sizeAt, chunksTouched);
        int allocations = liveAllocations;
        calls.run();
        memory.write(globalsStart, globals, 0, globals.length);
        memory.write(BASE, contents, 0, contents.length);
        // Free the chunks that the calls have newly used, and restore the entries of the other chunks.
        Arrays.fill(sizeAt, sizes.length, chunksTouched, FREE);
        System.arraycopy(sizes, 0, sizeAt, 0, sizes.length);
        chunksTouched = sizes.length;
        liveAllocations = allocations;
    }

    // ---- snapshots

    /** Takes a snapshot. Throws {@link Trap} if an allocation is unreachable. */
    long[] save() {
        Arrays.fill(newAddressAt, 0, chunksTouched, 0);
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
            int bytes = sizeAt[start];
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

    private static long pack(int high, int low) {
        return ((long) high << Integer.SIZE) | (low & LOW_HALF);
    }

    /** Reports the first allocation that the snapshot has not reached, or frees them all if leaks are ignored. */
    private void handleLeaks() {
        // The queue holds every allocation that was reached, so any further live allocation has leaked.
        while (queueLength != liveAllocations) {
            // Find the first allocation that has got no address in the snapshot.
            int leakedChunk = 0;
            while (!startsAllocation(leakedChunk) || newAddressAt[leakedChunk] != 0) {
                leakedChunk++;
            }
            if (reportsLeaks) {
                throw new Trap(
                        "a block of " + sizeAt[leakedChunk] + " bytes is leaked: unreachable and never freed",
                        new LostMemory());
            }
            free(addressOf(leakedChunk));
        }
    }

    /** Makes {@link #save} free an unreachable allocation, and not throw. */
    void ignoreLeaks() {
        reportsLeaks = false;
    }

    /** Returns the array, or a larger copy if the array has no element at this index. */
    private static long[] withRoomFor(long[] array, int index) {
        return index < array.length ? array : Arrays.copyOf(array, 2 * index);
    }

    /** The little-endian word that the globals had at this offset at boot. */
    private int bootWord(int offset) {
        return (globalsAtBoot[offset] & 0xff)
                | (globalsAtBoot[offset + 1] & 0xff) << 8
                | (globalsAtBoot[offset + 2] & 0xff) << 16
                | globalsAtBoot[offset + 3] << 24;
    }

    /**
     * Returns a word of an allocation as the snapshot records it. A whole word may be a pointer, and is relocated. A
     * last, partial word is cut to the bytes that belong to the allocation.
     */
    private int snapshotWord(int start, int offset, int allocationBytes) {
        int value = memory.readInt(addressOf(start) + offset);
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
        int chunk = chunkOf(word);
        if (chunk < 0 || sizeAt[chunk] == FREE) {
            return word;
        }
        // Go back to the first chunk of the allocation.
        while (sizeAt[chunk] == INTERIOR) {
            chunk--;
        }
        int offset = word - addressOf(chunk);
        boolean pointsPastEnd = offset >= sizeAt[chunk];
        boolean isForbiddenInteriorPointer = offset > 0 && allowed == PointerTargets.TO_START;
        if (pointsPastEnd || isForbiddenInteriorPointer) {
            return word;
        }
        boolean isFirstVisit = newAddressAt[chunk] == 0;
        if (isFirstVisit) {
            if (queueLength == queue.length) {
                queue = Arrays.copyOf(queue, 2 * queueLength);
            }
            queue[queueLength++] = chunk;
            newAddressAt[chunk] = nextNewAddress;
            nextNewAddress += chunksFor(sizeAt[chunk]) * CHUNK_BYTES;
        }
        return newAddressAt[chunk] + offset;
    }

    /** Restores a snapshot from {@link #save}. The snapshot {@code {0}} is the state at boot. */
    void load(long[] saved) {
        memory.write(globalsStart, globalsAtBoot, 0, globalsAtBoot.length);
        int changedGlobals = (int) saved[0];
        for (int i = 1; i <= changedGlobals; i++) {
            int offset = (int) (saved[i] >>> Integer.SIZE);
            memory.writeI32(globalsStart + offset, (int) saved[i]);
        }
        Arrays.fill(sizeAt, 0, chunksTouched, FREE);
        liveAllocations = 0;
        chunksTouched = 0;
        // Lay the allocations out one after the other. That gives them the addresses that save() has assigned.
        int position = 1 + changedGlobals;
        while (position < saved.length) {
            int bytes = (int) saved[position++];
            int start = chunksTouched;
            markAllocated(start, bytes);
            for (int offset = 0; offset < bytes; offset += Long.BYTES) {
                memory.writeLong(addressOf(start) + offset, saved[position++]);
            }
        }
    }
}
